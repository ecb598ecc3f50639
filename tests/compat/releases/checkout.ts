// Uses a built checkout, this one or a release, through its public entry points only.

import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pathToFileURL } from 'node:url';
import type * as Cli from '@corral/cli';
import type { ServerOptions } from '../../harness/server.ts';

const published = ['client', 'recipes', 'testing', 'server', 'cli'];
const unpublished = [
  '@corral/server/cluster',
  '@corral/server/console',
  '@corral/server/embedded',
  '@corral/server/history',
  '@corral/server/moment',
  '@corral/server/platform',
  '@corral/server/text',
];

export function entryPoints(checkout: string): { name: string; types: string; code: string }[] {
  const all = published.flatMap((name) => {
    const dir = join(checkout, 'packages', name);
    const manifest = readFileSync(join(dir, 'package.json'), 'utf8');
    const { exports } = JSON.parse(manifest) as { exports: Record<string, { types?: string; default: string }> };
    return Object.entries(exports).flatMap(([path, { types, default: code }]) =>
      types ? { name: `@corral/${name}${path.slice(1)}`, types: join(dir, types), code: join(dir, code) } : [],
    );
  });
  return all.filter(({ name }) => !unpublished.includes(name));
}

export const load = <T>(checkout: string, entry: string): Promise<T> =>
  import(pathToFileURL(entryPoints(checkout).find(({ name }) => name === entry)!.code).href) as Promise<T>;

export const binOf = (checkout: string): string => join(checkout, 'packages', 'cli', 'bin', 'corral.js');

export const serverOf = (checkout: string): ServerOptions => ({
  wrap: ([node, [, ...args]]) => [node, [binOf(checkout), ...args]],
});

export interface Result {
  status: number;
  output: string;
  errors?: string;
}

/** Runs a command in this process: hundreds of child processes would take minutes. */
export async function corral(checkout: string, argv: string[], env: Record<string, string> = {}): Promise<Result> {
  const { run } = await load<typeof Cli>(checkout, '@corral/cli');
  let [output, errors] = ['', ''];
  const status = await run(argv, {
    env,
    stdout: { write: (data) => (output += Buffer.from(data).toString()) },
    stderr: { write: (text) => (errors += text) },
    stdin: Readable.from([]),
    written: () => Promise.resolve(),
    readFile,
    interrupted: () => new AbortController().signal,
  });
  return { status, output, errors };
}

/** A default that is described in words may be reworded. */
export const literalDefault = (text: string): string => (/^[^"'{].* [a-z]/s.test(text) ? '(described)' : text);
