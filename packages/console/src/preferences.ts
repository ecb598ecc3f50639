// The user's choices, kept in the browser between visits: language, theme and the like.

import { effect, signal } from '@preact/signals';
import type { Signal } from '@preact/signals';

/** A signal that survives a reload. Its value is one of `choices`; where storage is forbidden it lasts for this visit. */
export function preference<T extends string>(name: string, choices: readonly T[], fallback: T): Signal<T> {
  const key = `corral.${name}`;
  const stored = withStorage(() => localStorage.getItem(key));
  const value = signal(choices.find((choice) => choice === stored) ?? fallback);
  effect(() => {
    const now = value.value;
    withStorage(() => (now === fallback ? localStorage.removeItem(key) : localStorage.setItem(key, now)));
  });
  return value;
}

/** Calls `use`, and returns undefined if it throws because the browser blocks web storage. */
export function withStorage<T>(use: () => T): T | undefined {
  try {
    return use();
  } catch {
    return undefined;
  }
}

const prefersChinese = typeof navigator !== 'undefined' && navigator.language.startsWith('zh');

/** The UI language. Default: the browser's. */
export const language = preference('language', ['en', 'zh-CN'], prefersChinese ? 'zh-CN' : 'en');

/** The colors; `system` follows the operating system. */
export const theme = preference('theme', ['system', 'light', 'dark'], 'system');

/** Keeps the document's `lang` and `data-theme` attributes in sync with the user's preferences. Call it once. */
export function applyPreferences(): void {
  effect(() => {
    document.documentElement.lang = language.value;
    document.documentElement.dataset.theme = theme.value;
  });
}
