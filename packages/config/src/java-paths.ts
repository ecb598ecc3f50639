// Finds data that is not where Corral reads a configured path, but where ZooKeeper reads it. Java decodes zoo.cfg as
// Latin-1, trims only up to U+0020, takes a byte order mark for part of a key, encodes file names as its locale says, and
// leaves `link/..` to the kernel. Corral keeps its own reading, because existing installations have their data there.

import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { isAbsolute, join, resolve, sep } from 'node:path';
import { newestLogFile, rosterFile } from '@corral/core';
import { inCodePages, unicodeEscapes } from '@corral/text';
import type { Draft } from './draft.ts';
import { meaningOf } from './names.ts';
import { PropertySyntaxError, parseJavaProperties } from './properties.ts';
import type { Setting } from './setting.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';

type Directory = 'dataDir' | 'dataLogDir';
type Paths = readonly (readonly [SettingName, string])[];

/** Reads the real files. Call it before the directories are resolved. */
export function checkJavaPaths(draft: Draft, configFile: string | undefined, cwd: string): void {
  const { values, sources } = draft;
  // ZooKeeper has no flags, so a flag that overrides the file names a place of the user's choice.
  const isOfFile = (name: SettingName): boolean =>
    sources[name] === 'default' || sources[name].startsWith(`${configFile}:`);
  const inJava = javaPathsIn(configFile).filter(([name]) => isOfFile(name));
  const readings = (name: Directory, otherwise: readonly string[]): readonly string[] => {
    const paths = inJava.filter(([one]) => one === name).map(([, path]) => path);
    return paths.length > 0 ? paths : otherwise;
  };
  const hasLogDir = values.dataLogDir !== '';
  const [dataDir, dataLogDir] = [values.dataDir, hasLogDir ? values.dataLogDir : values.dataDir];
  const javaDataDir = readings('dataDir', [dataDir]);
  const javaLogDir = readings('dataLogDir', hasLogDir && !isOfFile('dataLogDir') ? [dataLogDir] : javaDataDir);

  // With two data directories, Java's logs belong to the other one, even if Corral's has none yet.
  if (!checkDirectory(draft, 'dataDir', { own: dataDir, java: javaDataDir, cwd }))
    checkDirectory(draft, 'dataLogDir', { own: dataLogDir, java: javaLogDir, cwd });
  checkFiles(draft, inJava, cwd);
}

/** The paths in the file, as ZooKeeper reads them. */
function javaPathsIn(configFile: string | undefined): Paths {
  const paths: [SettingName, string][] = [];
  // A pipe cannot be read a second time.
  if (configFile === undefined || statSync(configFile, { throwIfNoEntry: false })?.isFile() !== true) return paths;
  try {
    for (const { key, value } of parseJavaProperties(readFileSync(configFile))) {
      const meaning = meaningOf({ naming: 'cfg', key, value, where: configFile });
      if (meaning.kind !== 'row') continue;
      const path = meaning.row.kind.name === 'path' ? meaning.row.kind.parse(value)?.value : undefined;
      if (typeof path === 'string') paths.push([meaning.name, path]);
    }
  } catch (error) {
    // ZooKeeper cannot have run on this file.
    if (!(error instanceof PropertySyntaxError)) throw error;
  }
  return paths;
}

interface Readings {
  readonly own: string;
  readonly java: readonly string[];
  readonly cwd: string;
}

/** Returns whether another reading has data. If Corral's has some too, the server has used it, and stays there. */
function checkDirectory({ sources, problems, notices }: Draft, name: Directory, { own, java, cwd }: Readings): boolean {
  const inside = (dir: Buffer): Buffer => Buffer.concat([dir, Buffer.from(`${sep}version-2`)]);
  // The two directories may be the same in one reading only, so each counts only its own kind of file.
  const hasData = (dir: Buffer): boolean =>
    entriesOf(inside(dir)).some((entry) => entry.toString().startsWith('log.') === (name === 'dataLogDir'));
  const used = Buffer.from(resolve(cwd, own));
  // Earlier releases read a Latin-1 file as UTF-8. A flag may have been copied from ZooKeeper's file.
  const misread = [Buffer.from(own, 'latin1').toString(), Buffer.from(own).toString('latin1')];
  const others = [
    ...[...java, ...beforeUtf8(own)].flatMap((one) => placesOf(one, cwd)),
    ...misread.map((one) => Buffer.from(resolve(cwd, one))),
  ];
  const isInUse = (dir: Buffer): boolean => (existsSync(inside(used)) ? hasData(dir) : existsSync(inside(dir)));
  const found = others.find((other) => !other.equals(used) && isInUse(other) && !isSameFile(other, used));
  if (found === undefined) return false;
  const subject = `${sources[sources[name] === 'default' ? 'dataDir' : name]}: Corral reads ${name} as ${shown(used)}`;
  const other = `${shown(found)}, ${causeOf(own, java.find((one) => one !== own) ?? own)}`;
  if (hasData(used)) notices.push(`${subject}, and uses the data there. Other data is in ${other}`);
  else
    problems.push(
      `${subject}, which has no ${name === 'dataDir' ? 'snapshots' : 'transaction logs'}: the data is in ${other}. ` +
        'Stop ZooKeeper first, then rename that directory to a plain name, and type this line again with its real path',
    );
  return true;
}

/** Java's readings of a path in a file that has since been converted from a code page to UTF-8, as Corral requires. */
const beforeUtf8 = (path: string): string[] =>
  path.search(nonAscii) < 0 ? [] : inCodePages(path).map((bytes) => Buffer.from(bytes).toString('latin1'));

/** A server that has run without such a file does not use it, and must keep starting. */
function checkFiles({ values, sources, problems, notices }: Draft, inJava: Paths, cwd: string): void {
  const hasServed = [rosterFile, newestLogFile].some((name) =>
    existsSync(join(resolve(cwd, values.dataDir), 'version-2', name)),
  );
  for (const [name, java] of inJava) {
    const own = values[name];
    if (name === 'dataDir' || name === 'dataLogDir' || typeof own !== 'string') continue;
    // Only this path is shortened before it is opened.
    const used = name === 'dynamicConfigFile' ? resolve(cwd, own) : unshortened(own, cwd);
    const found = existsSync(used) ? undefined : placesOf(java, cwd).find((place) => existsSync(place));
    if (found === undefined) continue;
    const { key }: Setting<unknown> = settings[name];
    (hasServed ? notices : problems).push(
      `${sources[name]}: Corral reads ${key} as ${shown(Buffer.from(used))}, which does not exist: the file is ` +
        `${shown(found)}, ${causeOf(own, java)}. Copy it to a plain name, and type this line again with its real path`,
    );
  }
}

function causeOf(own: string, java: string): string {
  if (own === java && own.includes('..')) return 'where ".." after a symbolic link leads';
  if (own === java || java === Buffer.from(own).toString('latin1')) return 'the same name in another encoding';
  return 'as ZooKeeper reads the file, which has invisible characters or another encoding';
}

const unshortened = (path: string, cwd: string): string => (isAbsolute(path) ? path : `${cwd}${sep}${path}`);

const nonAscii = /[^\0-\x7f]/gu;

/** The names that Java may have given to the system for a path. Its locale is unknown. */
function placesOf(path: string, cwd: string): Buffer[] {
  const inUtf8 = Buffer.from(unshortened(path, cwd));
  if (path.search(nonAscii) < 0 || sep !== '/') return [inUtf8];
  let places: Buffer[] = [Buffer.from(isAbsolute(path) ? '' : cwd)];
  for (const part of path.split('/').filter((one) => one !== ''))
    places = places.flatMap((dir) => {
      const parent = Buffer.concat([dir, Buffer.from('/')]);
      const names = part.search(nonAscii) < 0 ? [Buffer.from(part)] : entriesOf(parent).filter(isLegacyNameOf(part));
      return names.map((name) => Buffer.concat([parent, name]));
    });
  return [inUtf8, ...places];
}

/** In a locale such as C, ISO-8859-1 or GBK, each character beyond ASCII becomes `?` or `??`, or up to four other bytes. */
function isLegacyNameOf(name: string): (entry: Buffer) => boolean {
  const literal = name.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
  const pattern = new RegExp(`^${literal.replaceAll(nonAscii, String.raw`(\?{1,2}|[\x80-\xff][0-\xff]{0,3})`)}$`);
  // Another name in UTF-8 is that of a neighbor, unless it has the very bytes of the file.
  const mayBe = (entry: Buffer): boolean => !isUtf8(entry) || entry.includes('?');
  return (entry) => entry.toString('latin1') === name || (mayBe(entry) && pattern.test(entry.toString('latin1')));
}

/** Empty if the directory cannot be listed. */
function entriesOf(dir: Buffer): Buffer[] {
  try {
    return readdirSync(dir, { encoding: 'buffer' });
  } catch {
    return [];
  }
}

function isSameFile(one: Buffer, other: Buffer): boolean {
  if (!existsSync(other)) return false;
  const [a, b] = [one, other].map((path) => statSync(path, { bigint: true }));
  return a.dev === b.dev && a.ino === b.ino;
}

/** Quotes a path so that every character is visible. */
function shown(path: Buffer): string {
  const text = isUtf8(path)
    ? path.toString()
    : path.toString('latin1').replaceAll(nonAscii, (byte) => `\\x${byte.charCodeAt(0).toString(16)}`);
  return `"${text.replaceAll(/(?! )[\p{C}\p{Z}]/gu, unicodeEscapes)}"`;
}
