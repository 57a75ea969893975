// The script of the pages of suites and campaigns.
import {addCopyButtons} from './copy';
import {startTabs} from './tabs';

startTabs();
addCopyButtons();
