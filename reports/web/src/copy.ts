// A copy button beside every command. Where the clipboard is out of reach the command is selected instead.

function selectText(element: Element): void {
  const range = document.createRange();
  range.selectNodeContents(element);
  const selection = getSelection();
  selection?.removeAllRanges();
  selection?.addRange(range);
}

// Commands name the folder in which the page was written. If that has been moved, they follow it.
function relocated(command: string): string {
  const written = document.querySelector('main')?.dataset['folder'];
  const folder = /^(.*)\/(report|index)\.html$/.exec(location.pathname)?.[1];
  if (location.protocol !== 'file:' || !written || !folder) return command;
  // A path from the user's checkout is shorter, and right as long as the page is where it was written.
  if (document.getElementById('written-in')?.textContent === decodeURIComponent(folder)) return command;
  const inQuotes = (path: string): string => path.replaceAll("'", "'\\''");
  const here = inQuotes(decodeURIComponent(folder));
  const word = /^[\w./:=,+@%-]+$/.test(here) ? here : `'${here}'`;
  return command.replaceAll(` '${inQuotes(written)}`, () => ` '${here}`).replaceAll(` ${written}`, () => ` ${word}`);
}

export function addCopyButtons(): void {
  for (const step of document.querySelectorAll('.step-text bdi')) step.textContent = relocated(step.textContent ?? '');
  for (const command of document.querySelectorAll('.commands .cmd')) {
    if (command.firstChild) command.firstChild.textContent = relocated(command.textContent ?? '');
    const button = document.createElement('button');
    button.type = 'button';
    button.className = 'copy';
    button.textContent = 'copy';
    button.setAttribute('aria-label', 'copy the command');
    button.addEventListener('click', async () => {
      try {
        await navigator.clipboard.writeText(command.textContent ?? '');
        button.textContent = 'copied';
      } catch {
        selectText(command);
        button.textContent = 'selected';
      }
      setTimeout(() => { button.textContent = 'copy'; }, 1500);
    });
    command.after(button);
  }
}
