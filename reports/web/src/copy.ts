// A copy button beside every command. Where the clipboard is out of reach the command is selected instead.

function selectText(element: Element): void {
  const range = document.createRange();
  range.selectNodeContents(element);
  const selection = getSelection();
  selection?.removeAllRanges();
  selection?.addRange(range);
}

// A command may name the folder in which the page was written. If that has been moved, the command follows it.
function relocated(element: Element): string {
  const command = element.firstChild?.textContent ?? '';
  const written = element.closest<HTMLElement>('[data-folder]')?.dataset['folder'];
  const folder = /^(.*)\/(report|index)\.html$/.exec(location.pathname)?.[1];
  if (location.protocol !== 'file:' || !written || !folder) return command;
  const inQuotes = (path: string): string => path.replaceAll("'", "'\\''");
  const here = inQuotes(decodeURIComponent(folder));
  const word = /^[\w./:=,+@%-]+$/.test(here) ? here : `'${here}'`;
  const end = written.startsWith('/') ? '' : '/';
  return command.replace(` '${inQuotes(written)}${end}`, () => ` '${here}${end}`).replace(` ${written}${end}`, () => ` ${word}${end}`);
}

export function addCopyButtons(): void {
  for (const command of document.querySelectorAll('.commands .cmd')) {
    if (command.firstChild) command.firstChild.textContent = relocated(command);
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
