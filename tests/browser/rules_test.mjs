// rules_test.mjs PAGES: checks the pages of broken rules at laptop and phone width. With FL_SCREENSHOTS=1 it leaves
// screenshots beside them. Prints one line per page; exits 1 if one fails.
import assert from 'node:assert/strict';
import {join} from 'node:path';
import {axe, launch, open} from './chromium.mjs';

const [pages] = process.argv.slice(2);
const screens = {laptop: {width: 1280, height: 720}, phone: {width: 375, height: 800}};

// Runs in the page. Measures each line of text and each arrow.
function layoutDefects() {
  const root = document.querySelector('.rule-evidence'), frame = root.getBoundingClientRect();
  const defects = [], boxes = [];
  if (document.documentElement.scrollWidth > innerWidth) defects.push('the page scrolls sideways');
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const node = walker.currentNode, name = node.data.trim(), range = new Range();
    if (!name || node.parentElement.closest('.visually-hidden')) continue;
    if (parseFloat(getComputedStyle(node.parentElement).fontSize) < 12) defects.push(`too small: ${name}`);
    range.selectNode(node);
    if (range.getClientRects().length === 0) defects.push(`not shown: ${name}`);
    for (const box of range.getClientRects()) boxes.push({node, name, box});
  }
  const names = [...root.querySelectorAll('.seq-names b')].map(lane => lane.getBoundingClientRect());
  const isAtLane = x => names.some(lane => Math.abs(lane.x + lane.width / 2 - x) < 8);
  for (const node of root.querySelectorAll('.seq-arrow')) {
    const box = node.getBoundingClientRect();
    if (box.width < 15 || !isAtLane(box.left) || !isAtLane(box.right)) defects.push('an arrow misses its lanes');
    boxes.push({node, name: 'an arrow', box});
  }
  const overlap = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 &&
    Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
  boxes.forEach(({node, name, box}, i) => {
    if (box.left < frame.left - 1 || box.right > frame.right + 1) defects.push(`cut off: ${name}`);
    for (const other of boxes.slice(0, i))
      if (other.node !== node && overlap(box, other.box)) defects.push(`${name} overlaps ${other.name}`);
  });
  return defects;
}

async function screenshot(page, name) {
  if (process.env.FL_SCREENSHOTS) await page.screenshot({path: join(pages, `${name}.png`), fullPage: true});
}

async function checkFirstScreenAndThemes(page, name) {
  await page.setViewportSize(screens.laptop);
  for (const part of ['.sentence', '.cmd', '.seq .wrong', '.raft-logs', '.rule-parts pre']) {
    const box = await page.locator(part).first().boundingBox();
    assert.ok(box.y + box.height <= screens.laptop.height, `${part} ends at ${box.y + box.height}`);
  }
  await page.evaluate(axe);
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({colorScheme});
    const {violations} = await page.evaluate(() => window.axe.run('.rule-advice,.rule-evidence'));
    assert.deepEqual(violations.map(found => `${found.id}: ${found.nodes[0].html}`), [], colorScheme);
  }
  await screenshot(page, `${name}-dark`);
}

async function check(page, name) {
  if (name === 'also-observed') await page.locator('details:has(.rule-evidence) > summary').click();
  for (const [screen, size] of Object.entries(screens)) {
    await page.setViewportSize(size);
    // The charts of the history follow a new width a little later.
    await page.evaluate(() => new Promise(done => setTimeout(() => requestAnimationFrame(done), 250)));
    // The names of the lanes stay at the top of the screen, above the rows that scroll past.
    await page.evaluate(() => scrollTo(0, 0));
    await screenshot(page, `${name}-${screen}`);
    assert.deepEqual((await page.evaluate(layoutDefects)).map(defect => `${screen}: ${defect}`), []);
  }
  if (name === 'run' || name === 'suite') await checkFirstScreenAndThemes(page, name);
  if (name === 'suite') assert.equal(await page.locator('.story').isVisible(), false);
  if (name === 'run') {
    await page.getByText('See the history').click();
    const {y} = await page.getByText('Contradictions in the history').boundingBox();
    assert.ok(y > -1 && y < screens.laptop.height, `the anomaly is at ${y}`);
  }
}

const browser = await launch();
const crowded = ['run-of-2', 'run-of-3', 'run-of-5', 'run-of-9', 'suite-of-9'];
for (const name of ['run', 'suite', 'also-observed', 'hostile', ...crowded]) {
  const {page, said, context} = await open(browser, join(pages, `${name}.html`), {paints: !name.startsWith('suite')});
  try {
    await check(page, name);
    assert.deepEqual(said, []);
    console.log(`ok     ${name}`);
  } catch (error) {
    process.exitCode = 1;
    console.log(`FAILED ${name}\n${error.stack}`);
  }
  await context.close();
}
await browser.close();
