// Uses a built checkout, this one or a release, through the entries of its packages.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pathToFileURL } from 'node:url';
import type * as Cli from '@corral/cli';
import type { ServerOptions } from '../../harness/server.ts';

export const load = <T>(checkout: string, name: 'cli' | 'member'): Promise<T> =>
  import(pathToFileURL(join(checkout, 'packages', name, 'dist', 'index.js')).href) as Promise<T>;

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
  const { run } = await load<typeof Cli>(checkout, 'cli');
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
