// What every page owes its reader at the widths of a laptop and of a phone. Each function returns a list of complaints.

export const screens = [{width: 1366, height: 768}, {width: 390, height: 844}];

// The verdict, the sentence and the start of `picture` (a selector, or null) need no scrolling.
export const firstScreenFaults = (page, picture) => page.evaluate(picture => {
  const leastShown = 60;
  const boxOf = selector => [...document.querySelectorAll(selector)].filter(e => e.checkVisibility())
    .map(e => e.getBoundingClientRect()).find(box => box.height > 0);
  const faults = [];
  for (const selector of ['h1', '#contradiction', ...picture ? [picture] : []]) {
    const box = boxOf(selector);
    const end = box && (selector === picture ? Math.min(box.bottom, box.top + leastShown) : box.bottom);
    if (!box) faults.push(`${selector} is not shown`);
    else if (end + scrollY > innerHeight) faults.push(`${selector} is below the first screen, at ${Math.round(end)} px`);
  }
  return faults;
}, picture);

// No label of a visible SVG overlaps another, leaves its card, loses its middle or is too small to read.
export const labelFaults = page => page.evaluate(() => {
  const leastPixels = 10.5, slack = 1;
  const faults = [];
  for (const svg of [...document.querySelectorAll('svg')].filter(e => e.checkVisibility())) {
    const bounds = (svg.closest('.card') ?? document.body).getBoundingClientRect();
    const labels = [...svg.querySelectorAll('text')].map(e => ({e, text: e.textContent, box: e.getBoundingClientRect()}))
      .filter(label => label.box.width > 0);
    labels.forEach(({e, text, box}, index) => {
      const pixels = parseFloat(getComputedStyle(e).fontSize) * e.getScreenCTM().a;
      if (pixels < leastPixels) faults.push(`"${text}" is ${pixels.toFixed(1)} px high`);
      if (/\S…\S/.test(text)) faults.push(`"${text}" has lost its middle`);
      if (box.left < bounds.left || box.right > bounds.right) faults.push(`"${text}" leaves its card`);
      for (const other of labels.slice(index + 1)) {
        const across = Math.min(box.right, other.box.right) - Math.max(box.left, other.box.left);
        const down = Math.min(box.bottom, other.box.bottom) - Math.max(box.top, other.box.top);
        // The box of a line is taller than its letters.
        if (across > slack && down > box.height / 4) faults.push(`"${text}" overlaps "${other.text}"`);
      }
    });
  }
  return faults;
});

// Neither the page nor any visible part of it scrolls sideways.
export const sidewaysFaults = page => page.evaluate(() => {
  const scrolls = e => e === document.documentElement || /auto|scroll/.test(getComputedStyle(e).overflowX);
  return [...document.querySelectorAll('*')]
    .filter(e => e.scrollWidth > e.clientWidth + 1 && e.checkVisibility() && scrolls(e))
    .map(e => `<${e.localName} class="${e.getAttribute('class') ?? ''}"> scrolls sideways: ${e.scrollWidth} > ${e.clientWidth}`);
});

// All of the above on both screens, for the tab that is shown.
export async function layoutFaults(page, picture) {
  const faults = [];
  for (const screen of screens) {
    await page.setViewportSize(screen);
    await page.evaluate(() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done))));
    const found = [...await firstScreenFaults(page, picture), ...await labelFaults(page), ...await sidewaysFaults(page)];
    faults.push(...found.map(fault => `${screen.width} px: ${fault}`));
  }
  return faults;
}
