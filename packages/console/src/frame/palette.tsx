// The command palette, opened with `:`. It jumps to a page or a node, and passes other input to the Console page.

import { signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import { pages } from '../pages.ts';
import type { PageRow } from '../pages.ts';
import { go, link } from '../router.ts';
import { t, titles } from '../strings/frame.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { visible } from '../ui/safe.tsx';

export const isPaletteOpen = signal(false);

type Choice = readonly [icon: PageRow['id'], text: string, href: string];

function choicesFor(typed: string): Choice[] {
  if (typed.startsWith('/')) return [['tree', `${t.openNode}: ${typed}`, link('tree', { path: typed })]];
  const word = typed.toLowerCase();
  const named = pages.filter(({ id }) => id.startsWith(word) || titles[id].toLowerCase().startsWith(word));
  const choices = named.map(({ id }): Choice => [id, titles[id], link(id)]);
  if (typed !== '') choices.push(['console', `${t.runCommand}: ${typed}`, link('console', { line: typed })]);
  return choices;
}

/** The command palette dialog, rendered while `isPaletteOpen` is true. */
export function Palette() {
  const [{ typed, at }, setState] = useState({ typed: '', at: 0 });
  const choices = choicesFor(typed.trim());
  const close = () => (isPaletteOpen.value = false);
  const take = ([, , href]: Choice) => {
    close();
    go(href);
  };
  const onKeyDown = (event: KeyboardEvent & { readonly currentTarget: HTMLInputElement }) => {
    const step = { ArrowDown: 1, ArrowUp: choices.length - 1 }[event.key];
    if (event.isComposing) return;
    if (step !== undefined) setState({ typed, at: (at + step) % choices.length });
    else if (event.key === 'Enter') take(choices[at]);
    else return;
    event.preventDefault();
  };
  return (
    <Dialog title={t.goTo} onClose={close}>
      <div class="stack">
        <input
          role="combobox"
          aria-label={t.goToHint}
          aria-expanded
          aria-controls="choices"
          aria-activedescendant={`choice-${at}`}
          placeholder={t.goToHint}
          spellcheck={false}
          value={typed}
          onInput={(event) => setState({ typed: event.currentTarget.value, at: 0 })}
          onKeyDown={onKeyDown}
        />
        <ul id="choices" class="choices" role="listbox" aria-label={t.goTo}>
          {choices.map((choice, index) => (
            <li id={`choice-${index}`} role="option" aria-selected={index === at} onClick={() => take(choice)}>
              <Icon name={choice[0]} />
              {visible(choice[1])}
            </li>
          ))}
        </ul>
      </div>
    </Dialog>
  );
}
