// The script of a campaign's page.
import {addCopyButtons} from './copy';

addCopyButtons();
