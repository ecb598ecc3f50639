// Translates the server's descriptions of settings.

import { language } from '../preferences.ts';
import { chaptersInChinese, meaningsInChinese } from '../strings/setting-meanings.ts';

/** The setting with its chapter and meaning in the user's language. A missing translation falls back to English. */
export function localized<S extends Readonly<Record<'key' | 'chapter' | 'meaning', string>>>(setting: S): S {
  if (language.value === 'en') return setting;
  const { key, chapter, meaning } = setting;
  return {
    ...setting,
    chapter: chaptersInChinese[chapter] ?? chapter,
    meaning: meaningsInChinese[key.replace('ssl.quorum.', 'ssl.')] ?? meaning,
  };
}

const symbols: Readonly<Record<string, string>> = {
  milliseconds: 'ms',
  seconds: 's',
  minutes: 'min',
  hours: 'h',
  bytes: 'B',
};

/** The unit of a numeric setting, from a description such as "a whole number of hours"; otherwise empty. */
export function unitOf({ expects }: { readonly expects: string }): string {
  const unit = /^a whole number of (\w+)/.exec(expects)?.[1] ?? '';
  return symbols[unit] ?? (language.value === 'en' || unit.endsWith('B') ? unit : '');
}
