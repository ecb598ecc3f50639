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
