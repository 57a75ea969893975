// answers_test.mjs FAULTLINE PAGES SCREENSHOTS [OUTCOME]: for each kind of outcome, the first screen says what happened, since when, why, and what to type.
// All words of each page are in golden/; FL_REWRITE=1 rewrites those.
import assert from 'node:assert/strict';
import {spawnSync} from 'node:child_process';
import {readFileSync, realpathSync, renameSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {test} from 'node:test';
import {axe, launch, open} from './chromium.mjs';

const [faultline, pages, screenshots, only] = process.argv.slice(2);
const answers = {
  'stale-read': [/read r7 = 3 from n1/, /11.6 s into the run/, /partition n1 \| n2 n3/],
  'lost-write': [/Acknowledged write 16 is gone after n1 lost power/, /into the run/, /3 pages/],
  'lock-held-twice': [/Two clients held lock1 for 1.53 s/, /into the run/, /\+60 s/],
  'fractured-set': [/has 1 without 2/, /into the run/, /partition n1 \| n2 n3/],
  crashed: [/n2 ended without being asked to/, /into the run/, /after n2 was killed/, /panic: tocommit/],
  'no-restart': [/n2 did not start again/, /into the run/, /ends before its snapshot/],
  logged: [/n2 logged a fatal error/, /into the run/, /Write of size 8/],
  stalled: [/no node served writes within 30 s/, /into the run/, /n2 write: no leader/],
  'lost-appends': [/2 acknowledged appends are in no final read/, /before n2 was killed/, /append 4 to key 0/],
  invariant: [/n1 and n2 both led in term 2/, /into the run/, /after n2 was killed/, /n2, start 2: leader in term 2/],
  diverged: [/n1 and n2 hold different data at index 20/, /into the run/, /digest 90ab/],
  revision: [/n2 answered a write with revision 17/, /into the run/, /event 31, n1/],
  asserted: [/n2 failed its assertion "the log is contiguous"/, /into the run/, /wal.go/],
  simulated: [/answered from old data/, /What happened/],
  harness: [/n2 did not become ready within 30 s/, /address already in use/],
  vacuous: [/partition dropped no packet/],
  unknown: [/time limit/],
  outage: [/No wrong answer in/, /No write succeeded for 2.1 s after n1 was cut off/, /writes stopped for/],
  'sized-100000': [/no operation ever wrote -1/, /into the run/],
  hunt: [/2 findings, 1 matching a known issue/, /the leader is paused/, /fixed in 3.4.25/],
  campaign: [/new/, /not seen the night before/, /n1 is cut off/, /accepted until 2026-12-01/, /since 2026-11-18/],
};

const run = words => spawnSync(faultline, words.split(' '), {cwd: pages, encoding: 'utf8'});
assert.equal(run('sim --seeds 3 --reads local --nemesis partition --nodes 3 --keys 1 --rate 100/s --time-limit 4s').status, 1);
renameSync(realpathSync(join(pages, 'runs/latest')), join(pages, 'moved'));
const pathOf = name => join(pages, name === 'simulated' ? 'moved/report.html' : `${name}.html`);

const firstScreen = page => page.evaluate(() => {
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = document.createRange();
  let text = '';
  while (walker.nextNode()) {
    range.selectNode(walker.currentNode);
    const box = range.getBoundingClientRect();
    if (box.height > 0 && box.bottom <= innerHeight) text += walker.currentNode.data;
  }
  return text.replace(/\s+/g, ' ');
});

// The words of a hunt's list of findings that lie on more than one line.
const brokenWords = page => page.evaluate(() => [...document.querySelectorAll('#summary .finding-links')].flatMap(table => {
  const walker = document.createTreeWalker(table, NodeFilter.SHOW_TEXT), range = document.createRange(), broken = [];
  while (walker.nextNode()) {
    for (const word of walker.currentNode.data.matchAll(/\S+/g)) {
      range.setStart(walker.currentNode, word.index);
      range.setEnd(walker.currentNode, word.index + word[0].length);
      if (range.getClientRects().length > 1) broken.push(word[0]);
    }
  }
  return broken;
}));

const browser = await launch();
for (const [name, patterns] of only ? [[only, answers[only]]] : Object.entries(answers)) {
  await test(name, async () => {
    // As Jenkins serves it.
    const bare = await open(browser, pathOf(name), {script: false});
    await bare.page.evaluate(() => document.querySelectorAll('style').forEach(sheet => sheet.remove()));
    const words = (await bare.page.locator(name === 'simulated' ? 'h1, #contradiction, .story, .steps > ol' : 'body').allInnerTexts()).join('\n') + '\n';
    const golden = new URL(`golden/${name}.txt`, import.meta.url);
    if (process.env.FL_REWRITE) writeFileSync(golden, words);
    assert.equal(words, readFileSync(golden, 'utf8'));
    const shoot = (page, how) => process.env.FL_SCREENSHOTS && page.screenshot({path: join(screenshots, `${name}.${how}.png`)});
    await shoot(bare.page, 'bare');
    await bare.context.close();

    const {page, said, context} = await open(browser, pathOf(name), {paints: !['campaign', 'hunt'].includes(name)});
    const seen = await firstScreen(page), wrong = [...patterns, /faultline [a-z]+ /].filter(pattern => !pattern.test(seen));
    await page.evaluate(axe);
    for (const [colorScheme, width] of [['light', 1240], ['dark', 400]]) {
      await page.setViewportSize({width, height: 700});
      await page.emulateMedia({colorScheme});
      await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
      await shoot(page, colorScheme);
      wrong.push(...await page.evaluate(async () => (await window.axe.run({resultTypes: ['violations']})).violations.map(v => `${v.id}: ${v.nodes[0].html}`)));
    }
    for (const width of name === 'hunt' ? [1280, 390] : []) {
      await page.setViewportSize({width, height: 700});
      wrong.push(...await brokenWords(page));
    }
    if (name === 'simulated') assert.equal(await page.locator('.cmd').first().innerText(), 'faultline replay .');
    await context.close();
    assert.deepEqual([...wrong, ...said], []);
  });
}
await browser.close();
