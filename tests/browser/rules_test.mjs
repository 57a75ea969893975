// rules_test.mjs PAGES: checks the pages of broken rules, suites, pull requests and nights at laptop and phone width.
// With FL_SCREENSHOTS=1 it leaves screenshots beside them. Prints one line per page; exits 1 if one fails.
import assert from 'node:assert/strict';
import {copyFileSync, mkdirSync} from 'node:fs';
import {join} from 'node:path';
import {axe, launch, open} from './chromium.mjs';
import {layoutFaults, screens, sidewaysFaults} from './layout.mjs';

const [pages] = process.argv.slice(2);
const steps = '.steps > ol';
// By page: what must begin on its first screen. A finding that does not lead, or hostile texts, may push it down.
const pictures = {
  run: steps, 'run-of-2': steps, 'run-of-3': steps, 'run-of-5': steps, 'run-of-9': steps, 'also-observed': null,
  hostile: null, suite: steps, 'suite-of-9': steps, 'failed-test': steps, 'failed-test-of-9': steps,
  'red-pull-request': steps, 'green-pull-request': '.topics', night: steps,
};

// Runs in the page. Measures each line of text and each arrow of the pictures that are shown, which are not SVG.
function pictureFaults() {
  const faults = [];
  const overlap = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 &&
    Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
  for (const root of [...document.querySelectorAll('.steps, .raft-logs')].filter(e => e.checkVisibility())) {
    const frame = root.getBoundingClientRect(), boxes = [];
    const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const node = walker.currentNode, name = node.data.trim(), range = new Range();
      if (!name || node.parentElement.closest('.visually-hidden, details:not([open]) > ol')) continue;
      if (parseFloat(getComputedStyle(node.parentElement).fontSize) < 12) faults.push(`too small: ${name}`);
      if (/\S…\S/.test(name)) faults.push(`has lost its middle: ${name}`);
      range.selectNode(node);
      if (range.getClientRects().length === 0) faults.push(`not shown: ${name}`);
      for (const box of range.getClientRects()) boxes.push({node, name, box});
    }
    const names = [...root.querySelectorAll('.step-names b')].map(lane => lane.getBoundingClientRect());
    const isAtLifeline = x => names.some(lane => Math.abs(lane.x + lane.width / 2 - x) < 4);
    for (const node of root.querySelectorAll('.step-arrow')) {
      const {left, right, top, width} = node.getBoundingClientRect(), head = 4;
      if (width < 15 || !isAtLifeline(left) || !isAtLifeline(right)) faults.push('an arrow misses its lifelines');
      boxes.push({node, name: 'an arrow', box: {left, right, top: top - head, bottom: top + head}});
    }
    boxes.forEach(({node, name, box}, i) => {
      if (box.left < frame.left - 1 || box.right > frame.right + 1) faults.push(`cut off: ${name}`);
      for (const other of boxes.slice(0, i))
        if (other.node !== node && overlap(box, other.box)) faults.push(`${name} overlaps ${other.name}`);
    });
  }
  return faults;
}

async function screenshot(page, name) {
  if (process.env.FL_SCREENSHOTS) await page.screenshot({path: join(pages, `${name}.png`), fullPage: true});
}

async function checkThemes(page, name) {
  await page.evaluate(axe);
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({colorScheme});
    const {violations} = await page.evaluate(() => window.axe.run({resultTypes: ['violations']}));
    assert.deepEqual(violations.map(found => `${found.id}: ${found.nodes[0].html}`), [], colorScheme);
    await screenshot(page, `${name}-${colorScheme}`);
  }
}

// Without the class `tabbed`, all tabs are shown at once.
async function checkEverythingUnfolded(page, name) {
  await page.evaluate(() => {
    document.documentElement.classList.remove('tabbed');
    for (const fold of document.querySelectorAll('details')) fold.open = true;
  });
  assert.ok(await page.locator('.step-arrow').first().isVisible());
  for (const screen of screens) {
    await page.setViewportSize(screen);
    await screenshot(page, `${name}-unfolded-${screen.width}`);
    const faults = await page.evaluate(pictureFaults);
    if (!isRun(name)) faults.push(...await sidewaysFaults(page));
    assert.deepEqual(faults, [], `at ${screen.width} px`);
  }
}

const isRun = name => /^(run|also-observed|hostile)/.test(name);

async function checkLinks(page, name) {
  if (name === 'run') {
    await page.getByText('See the history').click();
    await page.getByText('Contradictions in the history').waitFor();
  }
  if (name === 'green-pull-request') {
    assert.equal(await page.locator('.steps').isVisible(), false);
    await page.locator('a.square.unknown').click();
    await page.locator('#snapshot-install .steps').waitFor();
  }
  if (name === 'failed-test') {
    const settings = page.locator('#one').getByText('not run with');
    assert.equal(await settings.isVisible(), false);
    await page.locator('a.square.good').first().click();
    await settings.waitFor();
  }
}

const browser = await launch();
for (const [name, picture] of Object.entries(pictures)) {
  const {page, said, context} = await open(browser, join(pages, `${name}.html`), {paints: false, viewport: screens[0]});
  try {
    if (!/-of-|hostile/.test(name)) await checkThemes(page, name);
    assert.deepEqual(await layoutFaults(page, picture), []);
    await checkLinks(page, name);
    await checkEverythingUnfolded(page, name);
    assert.deepEqual(said, []);
    console.log(`ok     ${name}`);
  } catch (error) {
    process.exitCode = 1;
    console.log(`FAILED ${name}\n${error.stack}`);
  }
  await context.close();
}

// A night's directory that was downloaded.
mkdirSync(join(pages, 'moved'), {recursive: true});
copyFileSync(join(pages, 'night-after-untested.html'), join(pages, 'moved/index.html'));
const {page: moved} = await open(browser, join(pages, 'moved/index.html'), {paints: false});
assert.match(await moved.innerText('.sentence'), /It was not tested the night before/);
assert.match(await moved.innerText('.rows:has-text("Raft suite")'), /Tests of the Raft suite\s+1 of 2/);
assert.match(await moved.locator('.cmd:has-text("--system")').textContent(), /^faultline replay \S*\/moved'?\/findings\/260ba686 --system mykv/);
assert.match(await moved.locator('.cmd:has-text("shrunk")').textContent(), /^faultline run shrunk\/run\.toml/);

const {page: known} = await open(browser, join(pages, 'night-of-known.html'), {paints: false});
const colourOf = (page, row) => page.locator(`.checks li:has-text("${row}") > b`).first().evaluate(mark => getComputedStyle(mark).color);
assert.equal(await known.locator('.checks .bad').count(), 0);
assert.notEqual(await colourOf(known, 'except for known findings'), await colourOf(moved, 'Not true'));
await browser.close();
