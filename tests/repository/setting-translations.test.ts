import { expect, it } from 'vitest';
import { chapters } from '../../packages/server/src/config/settings.ts';
import { language } from '../../packages/console/src/preferences.ts';
import { chaptersInChinese, meaningsInChinese } from '../../packages/console/src/strings/setting-meanings.ts';
import { localized } from '../../packages/console/src/settings/wording.ts';

const settings = Object.entries(chapters).flatMap(([chapter, rows]) =>
  Object.values<{ key: string; meaning: string }>(rows).map(({ key, meaning }) => ({ key, chapter, meaning })),
);

it('describes every setting of the server in Chinese', () => {
  language.value = 'zh-CN';
  const han = /\p{Script=Han}/u;
  expect(settings.map(localized).filter(({ chapter, meaning }) => !han.test(chapter) || !han.test(meaning))).toEqual(
    [],
  );
  language.value = 'en';
  expect(settings.map(localized)).toEqual(settings);
});

it('has no translation of a setting or chapter that the server lacks', () => {
  expect(Object.keys(meaningsInChinese).filter((name) => !settings.some(({ key }) => key === name))).toEqual([]);
  expect(Object.keys(chaptersInChinese)).toEqual(Object.keys(chapters));
});
