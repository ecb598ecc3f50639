// Localized texts. Each row has English and Chinese side by side. There is one file per area, so that a page loads only
// its own.

import { language } from '../preferences.ts';

type Text = string | ((...values: never[]) => string);

/** One text in English and in Chinese. A text with values is a function, with the same parameters in both. */
export type Row<T extends Text = Text> = readonly [english: T, chinese: T];

/**
 * Turns rows into an object whose properties are in the current language. A component that reads one is rendered again when
 * the language changes, so read them while rendering and not at the top of a module.
 */
export function strings<T extends Record<string, Row>>(
  rows: T & { [K in keyof T]: readonly [Text, T[K][0]] },
): { readonly [K in keyof T]: T[K][0] } {
  const texts = {} as { [K in keyof T]: T[K][0] };
  for (const [key, row] of Object.entries<Row>(rows))
    Object.defineProperty(texts, key, { enumerable: true, get: () => row[language.value === 'en' ? 0 : 1] });
  return texts;
}
