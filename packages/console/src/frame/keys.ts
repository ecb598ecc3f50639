// Global keyboard shortcuts. The Help page lists them.

import { go, link } from '../router.ts';
import { isPaletteOpen } from './palette.tsx';

const actions: Readonly<Record<string, () => void>> = {
  ':': () => (isPaletteOpen.value = true),
  '?': () => go(link('help')),
  '/': () => {
    const filter = document.querySelector<HTMLInputElement>('main [data-filter]');
    if (filter === null) go(link('search'));
    filter?.focus();
    filter?.select();
  },
};

/** Installs the shortcuts. They are disabled in text fields; Escape leaves the field. */
export function listenForKeys(): void {
  addEventListener('keydown', (event) => {
    if (event.defaultPrevented || event.isComposing || event.metaKey || (event.ctrlKey && !event.altKey)) return;
    if (document.querySelector('dialog[open]')) return;
    if (event.target instanceof Element && event.target.matches('input, textarea, select')) {
      if (event.key === 'Escape') document.querySelector('main')!.focus();
    } else if (Object.hasOwn(actions, event.key)) {
      event.preventDefault();
      actions[event.key]();
    }
  });
}
