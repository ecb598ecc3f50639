// Locates and reads the small text files of a ZooKeeper installation.

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { reviewLines } from '@corral/doctor';
import type { ReviewedSetting } from '@corral/doctor';
import { EncodingError, decodeCommented, isGarbled } from '@corral/text';
import type { Env } from '../lib/context.ts';
import { UsageError, fileProblem } from '../lib/exit-codes.ts';

const bytesMax = 1 << 16;

/** The text with LF line ends. An unusable file counts as empty. It is added to `doubts`, and so is code that is not UTF-8. */
export function textOf(file: string, doubts: string[] = []): string {
  try {
    const stat = statSync(file);
    if (!stat.isFile() || stat.size > bytesMax) throw new UsageError(`${file} is not a file of at most 64 KiB`);
    const text = decodeCommented(readFileSync(file)).replaceAll('\r\n', '\n');
    doubts.push(...encodingDoubts(file, text));
    return text;
  } catch (error) {
    doubts.push(fileProblem(error) ?? (error as Error).message);
    return '';
  }
}

/** The settings of a zoo.cfg, decoded as the server does. An unusable file has none. */
export const settingsIn = (configFile: string): ReviewedSetting[] => reviewLines(textOf(configFile)) ?? [];

const codeIn = (text: string): string[] =>
  text.split('\n').map((line) => line.replace(/(^|\s)#.*|^\s*(echo|rem)\s.*/i, '').trim());

/** The lines of a script, with comments and messages blanked. */
export const codeOf = (file: string, doubts?: string[]): string[] => codeIn(textOf(file, doubts));

/** Names the first line whose code is not UTF-8. */
export function encodingDoubts(file: string, text = textOf(file)): string[] {
  const at = codeIn(text).findIndex(isGarbled);
  return at < 0 ? [] : [new EncodingError(file, at + 1).message];
}

export const physical = (path: string): string => (existsSync(path) ? realpathSync.native(path) : path);

/** Like `resolve`, but `link/..` is the parent of the link's target, as for the kernel. */
export const locate = (...paths: string[]): string =>
  paths.reduce((dir, path) =>
    path.split(/(?<=^|\/)(\.\.)(?:\/+|$)/).reduce((at, part) => resolve(part === '..' ? physical(at) : at, part), dir),
  );

/** The start files that zkEnv.sh reads, in its order. */
export const startFilesIn = (confDir: string): string[] =>
  ['zookeeper-env.sh', 'java.env'].map((name) => join(confDir, name)).filter(existsSync);

/** The start files of Debian's service. */
export function debianFilesIn(confDir: string): string[] {
  const files = [join(confDir, 'environment'), join(confDir, '../../default/zookeeper')];
  return existsSync(files[0]) ? files.filter(existsSync) : [];
}

export const zkEnvOf = (binDir: string): string | undefined =>
  ['../libexec/zkEnv.sh', 'zkEnv.sh'].map((name) => join(physical(binDir), name)).find(existsSync);

/** The directory of the link that was called. The single executable learns only its name if PATH supplied it. */
export function binDirOf(script: string | undefined, env: Env): string | undefined {
  if (script === undefined) return undefined;
  const dirs = basename(script) === script ? (env['PATH'] ?? '').split(delimiter) : [dirname(script)];
  return dirs.map((dir) => resolve(dir)).find((dir) => existsSync(join(dir, basename(script))));
}

const imageDirs = (env: Env): string[] =>
  env['ZOO_CONF_DIR'] ? ['/opt/bitnami/zookeeper/conf', env['ZOO_CONF_DIR']] : [];

/** True for a zoo.cfg that the server finds by itself. Only then does it apply ZOO_MY_ID. */
export const isImageConfig = (file: string | undefined, env: Env): boolean =>
  imageDirs(env).some((dir) => resolve(dir, 'zoo.cfg') === file);

/** The configuration directory if neither `--config` nor ZOOCFGDIR names one. */
export function defaultConfDir(binDir: string | undefined, env: Env): string | undefined {
  const own = binDir === undefined ? [] : ['../conf', '../etc/zookeeper'].map((dir) => join(physical(binDir), dir));
  const image = imageDirs(env);
  const ownDir = own.find(existsSync);
  if (image.length === 0 || (ownDir !== undefined && existsSync(join(ownDir, 'zoo.cfg')))) return ownDir ?? own.at(0);
  return startFilesIn(image[0]).length > 0 ? image[0] : image[1];
}
