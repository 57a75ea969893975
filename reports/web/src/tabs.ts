// Turns the sections of a page into tabs. The fragment of the address decides which one is shown, so that every link
// and the browser's back button work as they do without a script.

const tabs = (): HTMLElement[] => [...document.querySelectorAll<HTMLElement>('main > .tab')];

function showTab(shown: Element | undefined): void {
  for (const tab of tabs()) {
    tab.classList.toggle('shown', tab === shown);
    const link = document.querySelector(`.tabs a[href="#${tab.id}"]`);
    if (tab === shown) link?.setAttribute('aria-current', 'true');
    else link?.removeAttribute('aria-current');
  }
}

function elementOf(fragment: string): HTMLElement | null {
  try {
    return document.getElementById(decodeURIComponent(fragment));
  } catch {
    return null;  // The fragment has a stray percent sign.
  }
}

function reveal(target: HTMLElement | null): void {
  showTab(target?.closest('.tab') ?? tabs()[0]);
  for (let fold = target?.closest('details'); fold; fold = fold.parentElement?.closest('details')) fold.open = true;
  // The verdict stays in sight when a whole tab is asked for.
  if (target?.matches('.tab, main')) scrollTo(0, 0);
  else target?.scrollIntoView();
}

// `idOf` names the element that a fragment stands for, where that is not simply its id.
export function startTabs(idOf: (fragment: string) => string = fragment => fragment): void {
  const follow = (): void => reveal(elementOf(idOf(location.hash.slice(1))));
  document.documentElement.classList.add('tabbed');
  follow();
  addEventListener('hashchange', follow);
  // The browser scrolls to the fragment once more when the page has loaded.
  if (location.hash !== '') addEventListener('load', () => requestAnimationFrame(follow));
  // A click on a link to the present fragment changes no address, but the browser would scroll to it.
  document.addEventListener('click', event => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    if (!link || link.getAttribute('href') !== location.hash || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    follow();
  });
}
