// Wherever ZooKeeper puts its data, in any locale, Corral finds it or refuses to start.

import { existsSync, mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ConfigError, loadConfig } from '@corral/config';
import { apacheClasspath } from '../../harness/apache.ts';
import { aptInstall, javaCompile } from '../../harness/install.ts';
import { asset } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { tempDir } from '../../harness/scoped.ts';

const characters = Array.from(
  '\t\f\v\u0001\u001a\u007f\u0085\u00a0\u00ad\u1680\u2003\u200b\u2028\u202f\u3000\ufeffé数😀',
);
const escaped = (text: string): string =>
  text.replaceAll(/[^]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
const pieces = [
  ...characters,
  ...characters.map(escaped),
  ' #数据目录',
  ' # café',
  '\\ ',
  '\\\n  x',
  '\\\n\u00a0',
  '"',
];

/** `@` is the directory of the case, and `%` a piece. */
const templates = [
  'dataDir=@/d%',
  'dataDir=@/a%b/d',
  'dataDir=@/d\ndataLogDir=@/l%',
  'dataDir=@/d\ndataLogDir=@/d%',
  'dataDir=@/d%\ndataLogDir=@/d',
  '%dataLogDir=@/l\ndataDir=@/d',
  'dataDir=@/d\ndataLogDir%=@/l',
  'dataDir=@/d\n%dataDir=@/e',
  'dataDir=@/link/../d%',
];

const texts = templates.flatMap((template) => pieces.map((piece) => `${template.replace('%', piece)}\nclientPort=1\n`));

/** Corral refuses a file in these encodings, so its user saves it as UTF-8 after ZooKeeper has run. */
const resaved = [
  ['GBK', '数据'],
  ['GBK', '软件/中心'],
  ['BIG5', '資料'],
  ['SHIFT_JIS', 'データ'],
  ['EUC-KR', '자료'],
  ['CP1251', 'данные'],
  ['CP1252', 'café€'],
  ['ISO-8859-1', 'données'],
].flatMap(([encoding, name]) =>
  [`dataDir=@/${name}`, `dataDir=@/d\ndataLogDir=@/${name}`].map((lines) => ({
    text: `${lines}\nclientPort=1\n`,
    encoding,
  })),
);

function outcomeOf(file: string, cwd: string): string {
  try {
    const { dataDir, dataLogDir } = loadConfig({ argv: [file], env: {}, cwd }).config;
    const files = [join(dataDir, 'version-2/snapshot.0'), join(dataLogDir, 'version-2/log.1')];
    return files.every((one) => existsSync(one)) ? 'finds' : 'overlooks';
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return 'refuses';
  }
}

test.each(['C.UTF-8', 'C', 'de_DE.ISO-8859-1', 'zh_CN.GBK'])(
  'no data is overlooked in the locale %s',
  async (locale) => {
    const top = tempDir();
    const [language, charset] = locale.split('.');
    if (language !== 'C') {
      await aptInstall(['locales']);
      await run('localedef', ['-i', language, '-f', charset, join(top, locale)]);
    }
    const cases = texts.flatMap((text, at) =>
      (/[\u0100-\uffff]/.test(text) ? (['utf8'] as const) : (['utf8', 'latin1'] as const)).map((encoding) => {
        const dir = join(top, `${at}-${encoding}`);
        mkdirSync(join(dir, 'real/below'), { recursive: true });
        symlinkSync('real/below', join(dir, 'link'));
        writeFileSync(join(dir, 'zoo.cfg'), text.replaceAll('@', dir), encoding);
        return { text, encoding, file: join(dir, 'zoo.cfg') };
      }),
    );
    const converted = [];
    for (const [at, { text, encoding }] of resaved.entries()) {
      const dir = join(top, `resaved-${at}`);
      const [file, inUtf8] = [join(dir, 'zoo.cfg'), join(dir, 'utf8.cfg')];
      mkdirSync(dir);
      writeFileSync(inUtf8, text.replaceAll('@', dir));
      await run('iconv', ['-f', 'UTF-8', '-t', encoding, '-o', file, inUtf8]);
      converted.push({ text, encoding, file, inUtf8 });
    }
    const all = [...cases, ...converted];
    const classpath = await javaCompile(asset('tests/compat/configurations/Directories.java'), await apacheClasspath());
    const env = { LC_ALL: locale, ...(language !== 'C' && { LOCPATH: top }) };
    const printed = await run('java', ['-cp', classpath, 'Directories', ...all.map(({ file }) => file)], {
      env,
      cwd: top,
    });
    for (const { file, inUtf8 } of converted) renameSync(inUtf8, file);
    const results = all
      .filter(({ file }) => printed.includes(`runs ${file}\n`))
      .map(({ file, ...rest }) => ({ ...rest, outcome: outcomeOf(file, top) }));
    expect(results.filter(({ outcome }) => outcome === 'overlooks').map((one) => JSON.stringify(one))).toEqual([]);
    expect(new Set(results.map(({ outcome }) => outcome))).toEqual(new Set(['finds', 'refuses']));
  },
);
