// The search dialog. The text of the site is loaded and indexed when the dialog opens for the first time.

import { searchIn, snippetOf } from '../../common/search.ts';
import type { Section } from '../../common/search.ts';
import { element, language, load, root, text } from './page.ts';

const shownMax = 30;

export function offerSearch(button: HTMLElement): void {
  const input = element('input', { type: 'text', ariaLabel: text('searchHint'), placeholder: text('searchHint') });
  const close = element('button', { onclick: () => dialog.close() }, text('close'));
  const status = element('p', { role: 'status' });
  const list = element('ul', { onclick: () => dialog.close() });
  const dialog = element('dialog', { ariaLabel: text('search') }, element('div', {}, input, close), status, list);
  dialog.className = 'search';
  document.body.append(dialog);

  let find: ReturnType<typeof searchIn> | undefined;
  const show = (): void => {
    if (find === undefined) return;
    const query = input.value.trim();
    const all = find(query);
    list.replaceChildren(...all.slice(0, shownMax).map((section) => resultOf(section, query)));
    const count =
      all.length === 0 ? text('nothingFound') : text('found', { shown: list.children.length, all: all.length });
    status.textContent = query === '' ? '' : count;
  };
  const open = async (): Promise<void> => {
    dialog.showModal();
    input.select();
    try {
      find ??= searchIn(await load<Section[]>(`search.${language}`));
      show();
    } catch (error) {
      status.textContent = (error as Error).message;
    }
  };

  input.oninput = show;
  button.onclick = open;
  dialog.addEventListener('click', ({ target }) => target === dialog && dialog.close());
  dialog.onkeydown = (event) => navigateResults(event, [input, ...list.querySelectorAll('a')]);
  addEventListener('keydown', (event) => {
    const isTyping = (event.composedPath()[0] as Element).matches('input, textarea, select');
    if (!(event.key === '/' && !isTyping) && !(event.key === 'k' && (event.ctrlKey || event.metaKey))) return;
    event.preventDefault();
    if (!dialog.open) void open();
  });
}

/** Arrows move between the input and the results; Enter in the input opens the first result. */
function navigateResults(event: KeyboardEvent, stops: readonly HTMLElement[]): void {
  // Ignore keys during IME composition (Chinese input, for example), which also uses the arrows and Enter.
  if (event.isComposing) return;
  const at = stops.indexOf(event.target as HTMLElement);
  if (event.key === 'ArrowDown') stops[at + 1]?.focus();
  else if (event.key === 'ArrowUp') stops[at - 1]?.focus();
  else if (event.key === 'Enter' && at === 0) stops[1]?.click();
  else return;
  event.preventDefault();
}

function resultOf({ url, page, heading, text: body }: Section, query: string): HTMLElement {
  const pieces = snippetOf(body, query).map((piece, at) => (at % 2 === 0 ? piece : element('mark', {}, piece)));
  const title = element('strong', {}, page === heading ? page : `${page} › ${heading}`);
  return element('li', {}, element('a', { href: new URL(url, root).href }, title, element('span', {}, ...pieces)));
}
