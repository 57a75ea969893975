// The keys of a counterexample: its operations can be chosen, and its legal prefix stepped through in the picture and the table together.

export interface Stepper {
  readonly name: string;
  step: number;           // 0: nothing has happened; last: the whole prefix
  readonly last: number;
  go(step: number): void;
  move(by: number): void;
}

const steppers: Stepper[] = [];
export function main(): Stepper | null { return steppers[0] ?? null; }

function addStepper(rows: HTMLElement[], shapes: SVGGElement[], said: HTMLElement, name: string, changed: () => void): Stepper {
  const states = rows.map(row => row.querySelector('.state')?.textContent ?? '');
  const stepper: Stepper = {
    name, step: rows.length, last: rows.length,
    go(step) {
      stepper.step = Math.min(stepper.last, Math.max(0, step));
      const whole = stepper.step === stepper.last;
      rows.forEach((row, i) => {
        row.classList.toggle('later', i >= stepper.step);
        row.classList.toggle('now', !whole && i === stepper.step - 1);
      });
      for (const shape of shapes) {
        const own = Number(shape.dataset['step'] ?? 0);
        shape.classList.toggle('later', own > stepper.step || (own === 0 && !whole));
        shape.classList.toggle('now', !whole && own > 0 && own === stepper.step);
      }
      const next = rows[stepper.step]?.querySelector('.op-text')?.textContent;
      const state = stepper.step === 0 ? 'the initial state' : states[stepper.step - 1];
      said.textContent = `${whole ? `All ${stepper.last} steps` : `Step ${stepper.step} of ${stepper.last}`}${state ? `: ${state}` : ''}${
        next && !whole ? `; next ${next}` : ''}`;
      const folded = rows[stepper.step - 1]?.closest('details');
      if (folded && !whole) folded.open = true;
      changed();
    },
    move(by) { stepper.go(stepper.step + by); },
  };

  const bar = document.createElement('div');
  bar.className = 'stepper';
  const button = (label: string, spoken: string, act: () => void) => {
    const b = document.createElement('button');
    b.type = 'button';
    b.textContent = label;
    b.setAttribute('aria-label', spoken);
    b.addEventListener('click', act);
    bar.append(b);
  };
  button('«', 'to the initial state', () => stepper.go(0));
  button('‹', 'one step back', () => stepper.move(-1));
  button('›', 'one step forward', () => stepper.move(1));
  button('»', 'to the end of the prefix', () => stepper.go(stepper.last));
  bar.append(said);
  rows[0]!.closest('section')!.querySelector('h2,h3')!.after(bar);
  said.textContent = 'Step through it with ← and →';
  steppers.push(stepper);
  return stepper;
}

export function enhance(evidence: HTMLElement, name: string, changed: () => void, link: ((o: number) => void) | null): void {
  const rows = [...evidence.querySelectorAll<HTMLTableRowElement>('tr[data-step]')];
  const shapes = [...evidence.querySelectorAll<SVGGElement>('g[data-op]')];
  if (shapes.length === 0) return;
  const figure = evidence.querySelector('figure')!;
  const said = document.createElement('p');
  said.className = rows.length > 0 ? 'said' : 'visually-hidden';
  said.setAttribute('role', 'status');
  const stepper = rows.length > 0 ? addStepper(rows, shapes, said, name, changed) : null;
  if (!stepper) figure.after(said);

  const operations = [...shapes, ...evidence.querySelectorAll<HTMLElement>('tr[data-op]')];
  const order = [...new Set(shapes.map(shape => shape.dataset['op']!))];
  let chosen = '';
  function highlight(op: string): void {
    chosen = op;
    for (const element of operations) element.classList.toggle('chosen', element.dataset['op'] === op);
    const title = shapes.find(shape => shape.dataset['op'] === op)?.querySelector('title')?.textContent;
    if (title) said.textContent = title;
  }
  function choose(by: number): void {
    const at = order.indexOf(chosen);
    highlight(order[at < 0 ? (by > 0 ? 0 : order.length - 1) : Math.min(order.length - 1, Math.max(0, at + by))]!);
  }
  for (const element of operations) {
    element.addEventListener('pointerenter', () => highlight(element.dataset['op']!));
    if (link) element.addEventListener('click', () => link(Number(element.dataset['op'])));
  }

  const keys: Record<string, () => void> = {j: () => choose(1), k: () => choose(-1), Enter: () => { if (link && chosen) link(Number(chosen)); },
    ...stepper && {ArrowLeft: () => stepper.move(-1), ArrowRight: () => stepper.move(1), Home: () => stepper.go(0), End: () => stepper.go(stepper.last)}};
  const listen = (place: HTMLElement, label: string): void => {
    place.tabIndex = 0;
    place.setAttribute('role', 'group');
    place.setAttribute('aria-label', label);
    place.addEventListener('keydown', event => {
      const act = keys[event.key];
      if (!act || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      act();
    });
  };
  listen(figure, `Timeline: ${stepper ? 'the arrow keys step through the prefix, ' : ''}j and k choose an operation`);
  if (stepper) listen(rows[0]!.closest('section')!.querySelector<HTMLElement>('.table')!, 'Legal prefix: the arrow keys step through it');
}
