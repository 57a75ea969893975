// story_test.mjs FAULTLINE OUT: the parts of a page agree with each other, and its search and keys lead to the right place.
import assert from 'node:assert/strict';
import {spawn, spawnSync} from 'node:child_process';
import {mkdirSync, writeFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {createInterface} from 'node:readline';
import {test} from 'node:test';
import {launch, open} from './chromium.mjs';

const [faultline, out] = process.argv.slice(2);
const browser = await launch();

// Each operation is [from, to, process, f, argument, result, other fields of its completion], with times in milliseconds.
function pageOf(name, operations, key = () => undefined) {
  const events = operations.flatMap(([from, to, process, f, value, result, more], i) => [
    {time: from * 1e6, type: 'invoke', process, f, key: key(i), value},
    {time: to * 1e6, type: 'ok', process, f, key: key(i), value: result ?? value, ...more}]).sort((a, b) => a.time - b.time);
  const history = join(out, `${name}.jsonl`), page = join(out, `${name}.html`);
  mkdirSync(dirname(history), {recursive: true});
  writeFileSync(history, events.map(event => JSON.stringify(event) + '\n').join(''));
  const checked = spawnSync(faultline, ['check', history, '--report', page], {encoding: 'utf8'});
  assert.equal(checked.status, 1, checked.stdout + checked.stderr);
  return page;
}

async function reading(file, check) {
  const {page, said, context} = await open(browser, file);
  try {
    await check(page);
    assert.deepEqual(said, []);
  } finally {
    await context.close();
  }
}

const staleRead = (older, newer, start = 0) => [[start, start + 1, 'alice', 'write', older], [start + 2, start + 3, 'bob', 'write', newer],
  [start + 4, start + 5, 'carol', 'read', null, older]];
const texts = (page, selector) => page.locator(selector).allTextContents();

async function search(page, key) {
  await page.click('.tabs a[href="#history"]');
  await page.waitForSelector('#history.shown');
  await page.keyboard.press('/');
  await page.keyboard.type(key);
  await page.keyboard.press('Enter');
  return page.locator('.keys [aria-pressed=true] bdi').innerText();
}

for (const [first, second] of [[1, 2], [2, 1]]) {
  const file = pageOf(`versions-${first}`, [[0, 10, 0, 'write', 1, 1, {version: 100 + (first === 1 ? 1 : 2)}],
    [1, 11, 1, 'write', 2, 2, {version: 100 + (first === 2 ? 1 : 2)}],
    [12, 20, 2, 'read', null, second, {version: 102}], [13, 19, 3, 'read', null, first, {version: 101}]]);
  await test(`the sentence, the picture and the table blame the read of ${first}, and order the writes by their versions`, () => reading(file, async page => {
    assert.match(await page.innerText('.sentence'), new RegExp(`^Client 3 read ${first} .* write ${second} by`));
    assert.deepEqual(await texts(page, 'tr.what.stuck .op-text'), [`client 3 read → ${first}`]);
    assert.deepEqual((await texts(page, 'tr[data-step] .op-text')).slice(0, 2).map(text => text.split(' ').pop()), [`${first}`, `${second}`]);
    const steps = selector => page.locator(selector).evaluateAll(all => [...new Set(all.map(one => `${one.dataset.step} ${one.dataset.op}`))].sort());
    assert.deepEqual(await steps('svg.wide g[data-step]:not([data-step="0"])'), await steps('tr[data-step]'));
    assert.equal(await page.locator('svg.wide g.bad[data-op][data-step="0"]').first().getAttribute('data-op'), await page.locator('tr.what.stuck').getAttribute('data-op'));
  }));
}

const document = word => `${'same beginning, '.repeat(20)}${word}${', same end'.repeat(20)}`;
await test('long values are shown where they differ, and the state cites the write that made it',
  () => reading(pageOf('long', staleRead(document('old'), document('new'))), async page => {
    assert.match(await page.innerText('.sentence'), /read …[^…]*old.* write …[^…]*new/);
    assert.match((await texts(page, 'svg.wide g.bad text')).join(), /old/);
    assert.match(await page.innerText('.candidates .why'), /needs the state …[^…]*old.* it is …[^…]*new.*\(line 4\)$/);
  }));

await test('so are the long values of transactions, with their true size', () => reading(pageOf('long-txn', [
  [0, 1, 0, 'txn', [['w', 'x', document('old')]]], [2, 3, 1, 'txn', [['w', 'x', document('new')]]],
  [4, 5, 2, 'txn', [['r', 'x', null]], [['r', 'x', document('old')]]]]), async page => {
  assert.match(await page.innerText('.sentence'), /…[^…]*old[^…]*… \(525 bytes\)/);
}));

const keys = Array.from({length: 120}, (_, i) => [10 * i, 10 * i + 1, 'dave', 'write', i]);
const manyKeys = pageOf('keys', [...keys, ...staleRead(1, 2, 605)], i => i < keys.length ? `k${i}` : 'k71x');
await test('a search finds the exact key before a failed one that contains it', () => reading(manyKeys, async page => {
  assert.equal(await search(page, 'k7'), 'k7');
}));

await test('Enter on an operation centres it in the history, under the name of its client', () => reading(manyKeys, async page => {
  const picture = page.locator('figure.picture');
  for (const key of ['k', 'Enter']) await picture.press(key);
  await page.waitForFunction(() => location.hash.includes('from=') && window.document.activeElement.matches('.lanes'));
  assert.match(await page.innerText('.pins'), /client\s+carol/);
  const before = new URLSearchParams(new URL(page.url()).hash.slice(1));
  await page.keyboard.press('+');
  await page.waitForFunction(from => !location.hash.includes(`from=${from}&`), before.get('from'));
  await page.click('.mirror-details summary');
  await page.waitForSelector('.mirror tr:has-text("carol")');
  assert.ok(await page.locator('.mirror tbody tr').count() < 10);
}));

const read = (key, list) => ['r', key, list], append = (key, element) => ['append', key, element];
const cycle = pageOf('cycle', [[0, 1, 0, 'txn', [append('z', 1)]],
  [2, 5, 1, 'txn', [read('x', null), append('y', 1)], [read('x', []), append('y', 1)]],
  [3, 6, 2, 'txn', [read('y', null), append('x', 1)], [read('y', []), append('x', 1)]],
  [7, 8, 0, 'txn', [read('x', null), read('y', null)], [read('x', [1]), read('y', [1])]]]);
await test('a search finds the transactions that touch a key', () => reading(cycle, async page => {
  assert.equal(await search(page, 'x'), 'x');
  await page.click('.mirror-details summary');
  await page.getByText('3 operations in this window').waitFor();
}));

await test('j and Enter lead from a cycle to its transaction in the history', () => reading(cycle, async page => {
  for (const key of ['j', 'Enter']) await page.locator('figure.picture').press(key);
  await page.waitForSelector('#history.shown .pins');
  assert.match(await page.innerText('.pins'), /client\s+1/);
}));

await test('serve lists a checked history at any depth, opens its page, and wraps on a phone', async () => {
  pageOf('site/a/b/c/d/e/a-history-with-a-name-that-is-longer-than-a-phone-is-wide', staleRead(1, 2));
  const run = join(out, 'site/night/runs/00001-a-target-and-a-workload-with-long-names/1/register/20270101T000000Z');
  mkdirSync(run, {recursive: true});
  writeFileSync(join(run, 'verdict.json'), JSON.stringify({verdict: 'invalid', headline: '✗ Not linearizable', reason: 'A read was stale. '.repeat(9)}));
  const site = spawn(faultline, ['serve', join(out, 'site'), '--port', '0', '--json', '--quiet'], {stdio: ['ignore', 'pipe', 'inherit']});
  const context = await browser.newContext({viewport: {width: 390, height: 800}});
  try {
    const {value: line} = await createInterface({input: site.stdout})[Symbol.asyncIterator]().next();
    const page = await context.newPage();
    await page.goto(JSON.parse(line).url);
    await page.waitForSelector('.runs .tone.bad');
    const cutOff = await page.locator('.runs bdi, .pages bdi').evaluateAll(all => all.filter(one => one.getBoundingClientRect().right > 390).length);
    assert.equal(cutOff, 0);
    await page.click('.pages a.bad');
    assert.equal(await page.innerText('h1'), '✗ Not linearizable');
  } finally {
    await context.close();
    site.kill('SIGINT');
  }
});

await test('values that differ only in spaces, or far from their start, look different', async () => {
  await reading(pageOf('spaces', staleRead('a b', 'a  b')), async page => {
    assert.match(await page.locator('#contradiction').innerText(), /"a b".*"a {2}b"/);
  });
  const start = 'x'.repeat(130);
  await reading(pageOf('long-values', staleRead(`${start}-v1`, `${start}-v2`)), async page => {
    await page.click('.tabs a[href="#history"]');
    await page.click('#history details:has(.mirror-box) > summary');
    await page.waitForSelector('.mirror .op-text');
    const endings = (await texts(page, '.mirror .op-text')).map(text => text.slice(-3));
    assert.deepEqual(endings, ['v1"', 'v2"', 'v1"']);
  });
});

await test('a tooltip has the line that the sentence cites', async () => {
  await reading(pageOf('lines', staleRead(1, 2)), async page => {
    assert.match(await page.locator('#contradiction').innerText(), /read 1 \(line 6\)/);
    assert.ok((await texts(page, 'svg title')).some(title => /read → 1.*lines 5 and 6/.test(title)));
  });
});

// Each transaction misses the append of the next, so all are needed. They overlap, and so does each with the last.
const ring = keys => keys.map((key, i) => {
  const appended = ['append', keys.at(i - 1), 1];
  return [i, 100 + i, i, 'txn', [['r', key, null], appended], [['r', key, []], appended]];
});

await test('long keys that begin alike are shown where they differ', async () => {
  const keys = ['current', 'savings'].map(name => `accounts/3f2b8c1e-7a4d-4e9b-b6a1-0c5d2e8f9a10/${name}`);
  await reading(pageOf('long-keys', ring(keys)), async page => {
    assert.match(await page.locator('#contradiction').innerText(), /\/current.*\/savings/);
    assert.match((await texts(page, 'svg.wide .label')).join(), /\/current.*\/savings/);
  });
});

for (const [length, rows, arrows] of [[15, 15, 15], [60, 48, 48]]) {
  await test(`a cycle of ${length} transactions is drawn closed`, async () => {
    await reading(pageOf(`cycle-${length}`, ring(Array.from({length}, (_, i) => `k${i}`))), async page => {
      assert.equal(await page.locator('svg.wide [data-op]').count(), rows);
      assert.equal(await page.locator('svg.wide .gap').count(), arrows);
    });
  });
}

await test('the labels of a long fork do not overprint', async () => {
  const append = key => [['append', key, 1]], asks = [['r', 'x', null], ['r', 'y', null]];
  const writers = [append('x'), append('y')].map(steps => [steps]);
  const readers = [[asks, [['r', 'x', [1]], ['r', 'y', []]]], [asks, [['r', 'x', []], ['r', 'y', [1]]]]];
  for (const order of [[...writers, ...readers], [writers[0], writers[1], readers[1], readers[0]], [readers[0], ...writers, readers[1]]]) {
    await reading(pageOf('long-fork', order.map((steps, i) => [i, 100 + i, i, 'txn', ...steps])), async page => {
      const boxes = await page.locator('svg.wide .gap-label').evaluateAll(labels => labels.map(label => label.getBoundingClientRect().toJSON()));
      const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
      assert.equal(boxes.length, 4);
      assert.ok(boxes.every((box, i) => boxes.slice(0, i).every(other => !overlap(box, other))), JSON.stringify(boxes));
    });
  }
});

await test('the search of serve also finds results', async () => {
  for (const name of ['apples', 'pears']) pageOf(`results/${name}`, staleRead(1, 2));
  const site = spawn(faultline, ['serve', join(out, 'results'), '--port', '0', '--json', '--quiet'], {stdio: ['ignore', 'pipe', 'inherit']});
  const page = await browser.newPage();
  try {
    const {value: line} = await createInterface({input: site.stdout})[Symbol.asyncIterator]().next();
    await page.goto(JSON.parse(line).url);
    await page.locator('.pages li').nth(1).waitFor();
    await page.locator('#query').fill('pears');
    await page.locator('.pages li').nth(1).waitFor({state: 'detached'});
    assert.match(await page.locator('.pages li').innerText(), /pears/);
  } finally {
    await page.close();
    site.kill('SIGINT');
  }
});

await browser.close();
