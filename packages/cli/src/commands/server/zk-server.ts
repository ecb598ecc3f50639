// Parses the arguments of zkServer.sh: [--config <dir>] verb [zoo.cfg]. The file is also looked up in <dir>.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { verbs } from './verbs.ts';
import type { Verb } from './verbs.ts';

export interface ZkServerLine {
  readonly verb: Verb;
  readonly argv: readonly string[];
}

/** Parses the arguments of zkServer.sh. Undefined where that script would print its usage. */
export function parseZkServer(
  words: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): ZkServerLine | undefined {
  const [directory, rest] = words[0] === '--config' ? [words[1], words.slice(2)] : [env['ZOOCFGDIR'], words];
  const verb = verbs.find((known) => known === rest[0]);
  if (verb === undefined || (words[0] === '--config' && directory === undefined)) return undefined;
  const [, given, ...more] = rest;
  if (given?.startsWith('-')) return { verb, argv: rest.slice(1) };
  const name = given ?? env['ZOOCFG'] ?? 'zoo.cfg';
  const inDirectory = directory === undefined ? undefined : join(directory, name);
  const file = inDirectory !== undefined && (given === undefined || !existsSync(given)) ? inDirectory : given;
  return { verb, argv: file === undefined ? more : [file, ...more] };
}

export const zkServerUsage = `Usage: zkServer [--config <conf-dir>] {${verbs.join('|')}} [zoo.cfg]\n`;
