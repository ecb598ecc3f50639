// Settings and errors have Chinese texts, which the console and the reference share.

import { describe, expect, it } from 'vitest';
import { errorTable } from '@corral/protocol';
import { language } from '../../packages/console/src/preferences.ts';
import { defaultText, expectsText, localized } from '../../packages/console/src/settings/wording.ts';
import {
  errorCodesInChinese,
  errorsInChinese,
  explanationInChinese,
} from '../../packages/console/src/strings/errors.ts';
import {
  chaptersInChinese,
  meaningInChinese,
  meaningsInChinese,
} from '../../packages/console/src/strings/setting-meanings.ts';
import { defaultsInChinese } from '../../packages/console/src/strings/setting-values.ts';
import { settingsTables } from '../../packages/server/src/reference.ts';
import { explainedErrors, explanations } from '../../packages/shell/src/explanations.ts';

const { chapters } = settingsTables;
const settings = chapters.flatMap(({ title, settings }) => settings.map((setting) => ({ ...setting, chapter: title })));
const isEnglish = (text: string): boolean => !/\p{Script=Han}/u.test(text);

/** The flags, camel-case names and numbers that a translation lacks. They show that the English text has changed. */
function omitted(english: string, chinese = ''): string[] {
  const names = english.match(/(?<!\S)--?[a-z][a-z-]*|\b[A-Za-z][a-z]+[A-Z]\w*|\bApache\b|\b\d+\b/g) ?? [];
  return names.filter((name) => !chinese.includes(name)).map((name) => `${name} of "${english}"`);
}

describe('the settings', () => {
  it('are all described in Chinese', () => {
    language.value = 'zh-CN';
    const texts = settings
      .map(localized)
      .flatMap(({ chapter, meaning, kind }) => [chapter, meaning, expectsText(kind.expects)]);
    const defaults = settings.map((setting) => setting.default).filter((text) => text.includes(' '));
    expect([...texts, ...defaults.map(defaultText)].filter(isEnglish)).toEqual([]);
    language.value = 'en';
    expect(settings.map(localized)).toEqual(settings);
  });

  it('have the same names and numbers in both languages', () => {
    language.value = 'zh-CN';
    const missing = settings.flatMap((setting) => [
      ...omitted(setting.meaning, meaningInChinese(setting.key)),
      ...omitted(setting.kind.expects, expectsText(setting.kind.expects)),
      ...omitted(setting.default, defaultText(setting.default)),
    ]);
    expect(missing).toEqual([]);
  });

  it('have no translation of what the server lacks', () => {
    expect(settings.map(({ key }) => key)).toEqual(expect.arrayContaining(Object.keys(meaningsInChinese)));
    expect(settings.map((setting) => setting.default)).toEqual(expect.arrayContaining(Object.keys(defaultsInChinese)));
    expect(Object.keys(chaptersInChinese)).toEqual(chapters.map(({ title }) => title));
  });
});

describe('the errors', () => {
  it('are all described in Chinese', () => {
    expect(Object.keys(errorCodesInChinese)).toEqual(Object.keys(errorTable));
    expect(Object.keys(errorsInChinese)).toEqual(Object.keys(explanations));
    expect(
      explainedErrors()
        .flatMap(({ name }) => explanationInChinese(name))
        .filter(isEnglish),
    ).toEqual([]);
  });

  it('have the same names and numbers in both languages', () => {
    const ofCodes = Object.entries(errorTable).flatMap(([name, row]) =>
      omitted(row.meaning, errorCodesInChinese[name]),
    );
    const ofExplanations = explainedErrors().flatMap(({ name, meaning, advice }) =>
      omitted(`${meaning} ${advice}`, explanationInChinese(name).join(' ')),
    );
    expect([...ofCodes, ...ofExplanations]).toEqual([]);
  });
});
