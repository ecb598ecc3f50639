// Finds settings in places that this start does not read. The server names them, and refuses to lose a protection.

import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { JavaOption } from '@corral/server';
import type { Env } from '../lib/context.ts';
import { codeOf, debianFilesIn, physical, startFilesIn } from './files.ts';

/** Properties that Apache's own scripts mention. */
const stock = /^-D(zookeeper\.(log|root|jmx|datadir)|com\.sun\.management|java\.rmi)\./;

export const propertiesIn = (code: string, where: string): JavaOption[] =>
  (code.match(/(?<!\w)-D[\w.-]+=["']?[^\s"';\0]*/g) ?? [])
    .filter((text) => !stock.test(text))
    .map((text) => ({ text: text.replace(/["']/, ''), where }));

/** The start files in a directory, other than `read`. One without visible properties yields an empty option. */
export function unreadFiles(confDir: string, read: readonly string[]): JavaOption[] {
  return [...debianFilesIn(confDir), ...startFilesIn(confDir)]
    .filter((file) => !read.map(physical).includes(physical(file)))
    .flatMap((where) => {
      const errors: string[] = [];
      const code = codeOf(where, errors).join(' ').trim();
      return code === '' && errors.length === 0 ? [] : [{ text: '', where }, ...propertiesIn(code, where)];
    });
}

export const sourcing = /(^|[;&|]\s*|(then|do)\s+)(\.|source|eval)\s/;

/** Properties that were written into the script itself, or its backup, or the scripts for Windows. */
export function editedScripts(binDir: string | undefined, script: 'zkServer' | 'zkCli'): JavaOption[] {
  if (binDir === undefined || !existsSync(binDir)) return [];
  return readdirSync(binDir)
    .filter((name) => [`${script}.sh`, `${script}.cmd`, 'zkEnv.cmd'].some((start) => name.startsWith(start)))
    .map((name) => join(binDir, name))
    .filter((file) => lstatSync(file).isFile())
    .flatMap((where) => {
      const lines = codeOf(where);
      const sources = lines.some((line) => sourcing.test(line) && !line.includes('zkEnv.sh'));
      return [...(sources ? [{ text: '', where }] : []), ...propertiesIn(lines.join(' '), where)];
    });
}

/** Variables of Debian's service, Kafka's scripts and Cloudera's. */
export const foreignVariables = ['JAVA_OPTS', 'KAFKA_OPTS', 'EXTRA_ARGS', 'ZOOKEEPER_SERVER_OPTS'];

/** Other Java programs share these variables, so only properties that ZooKeeper may use count. */
export const unreadVariables = (names: readonly string[], variables: Env): JavaOption[] =>
  names
    .flatMap((name) => propertiesIn(variables[name] ?? '', name))
    .filter(({ text }) => /^-D(zookeeper|jute|znode|readonlymode|java\.security)\./.test(text));
