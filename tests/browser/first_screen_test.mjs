// first_screen_test.mjs PAGES: the layout of the pages of runs on a laptop and on a phone, and their tabs.
import assert from 'node:assert/strict';
import {join} from 'node:path';
import {test} from 'node:test';
import {launch, open} from './chromium.mjs';
import {labelFaults, layoutFaults, screens, sidewaysFaults} from './layout.mjs';

const [pages] = process.argv.slice(2);
const browser = await launch();

async function using(name, options, check) {
  const {page, said, context} = await open(browser, join(pages, `${name}.html`), options);
  try {
    await check(page);
    assert.deepEqual(said, []);
  } finally {
    await context.close();
  }
}

const shownTabs = page => page.locator('.tab:visible').evaluateAll(tabs => tabs.map(tab => tab.id));
const awaitTab = (page, id) => page.waitForSelector(`#${id}.shown`);

const chart = '.run-chart > svg';
const pictures = {survived: chart, 'long-run': chart, 'without-times': chart, deployment: chart, unknown: chart,
  'stale-read': '.picture svg', 'lost-write': '.picture svg', crashed: '.excerpt'};

for (const [name, picture] of Object.entries(pictures)) {
  await test(`${name}: the answer and its picture are on the first screen, and all labels can be read`, () => using(name, {}, async page => {
    assert.deepEqual(await layoutFaults(page, picture), []);
  }));
}

await test('the picture over time fits at the least width of each of its sizes', () => using('long-run', {}, async page => {
  for (const [width, size] of [[360, 'for-phone'], [680, 'for-tablet'], [1240, 'for-laptop']]) {
    await page.setViewportSize({width, height: 800});
    assert.equal(await page.locator(`${chart}:visible`).getAttribute('class'), size);
    assert.deepEqual(await labelFaults(page), [], size);
  }
}));

await test('the check of the layout notices a hidden answer, overlapping labels and a page that is too wide', () => using('survived', {}, async page => {
  await page.evaluate(() => {
    const hold = (selector, style) => document.querySelector(selector).animate([style, style], {duration: 1e9});
    hold('h1', {marginTop: '900px', width: '2000px'});
    for (const label of document.querySelectorAll('.run-chart text')) label.setAttribute('y', '20');
  });
  const found = (await layoutFaults(page, chart)).join('\n');
  for (const fault of [/h1 is below the first screen/, /overlaps/, /scrolls sideways/]) assert.match(found, fault);
}));

await test('each tab opens by a click, fits a phone, and the back button returns', () => using('nodes', {viewport: screens[1]}, async page => {
  assert.deepEqual(await shownTabs(page), ['summary']);
  for (const id of ['history', 'logs', 'configuration']) {
    await page.click(`.tabs a[href="#${id}"]`);
    await awaitTab(page, id);
    assert.deepEqual(await shownTabs(page), [id]);
    await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
    assert.deepEqual(await sidewaysFaults(page), [], id);
  }
  await page.goBack();
  await awaitTab(page, 'logs');
  await page.fill('#log-lines input', 'N2 leader');
  assert.deepEqual(await page.locator('#log-lines .log span').allInnerTexts(), ['2026-11-21 02:00:00.025 became leader at term 4']);
}));

await test('a link that was kept opens the tab that has its target', async () => {
  const tabOf = {history: 'history', 'key=x&from=10&to=20': 'history', 'pin=1': 'history', keys: 'history', faults: 'history',
    configuration: 'configuration', main: 'summary', 'main-picture': 'summary', 'step=1': 'summary', reproduce: 'summary', '%': 'summary'};
  await using('nodes', {hash: '#pin=1'}, async page => {
    assert.deepEqual(await shownTabs(page), ['history']);
    for (const [fragment, id] of Object.entries(tabOf)) {
      await page.click('.tabs a[href="#logs"]');
      await awaitTab(page, 'logs');
      await page.evaluate(fragment => { location.hash = fragment; }, fragment);
      await awaitTab(page, id);
    }
  });
});

await test('without a script, and in print, the tabs are sections', async () => {
  const all = ['summary', 'history', 'logs', 'configuration'];
  await using('nodes', {script: false}, async page => assert.deepEqual(await shownTabs(page), all));
  await using('nodes', {}, async page => {
    await page.emulateMedia({media: 'print'});
    assert.deepEqual(await shownTabs(page), all);
  });
});

await browser.close();
