// Helpers that run the corral executable, and turn its generated systemd unit into a command line.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'vitest';
import { ended, start } from '../../harness/process.ts';
import type { Command } from '../../harness/server.ts';
import { executable } from '../one-file/build.ts';

/** Runs corral, checks its exit code and the expected texts, and returns its standard output. */
export async function expectCorral(
  args: readonly string[],
  code: number,
  ...parts: readonly string[]
): Promise<string> {
  const child = start(await executable(), args);
  const [out, err, [status]] = await Promise.all([text(child.stdout), text(child.stderr), ended(child)]);
  expect(status, `corral ${args.join(' ')}\n${out}${err}`).toBe(code);
  for (const part of parts) expect(out + err).toContain(part);
  return out;
}

export const takeOver = (config: string, dir: string, ...parts: readonly string[]): Promise<string> =>
  expectCorral(['init', '--from', config, '--dir', dir], 0, ...parts);

/** The unit's command with its environment, as systemd would start it. */
export function commandOfUnit(dir: string, properties: readonly string[] = []): Command {
  const [, line] = /^ExecStart=(.*)$/m.exec(readFileSync(join(dir, 'corral.service'), 'utf8'))!;
  return [
    'sh',
    ['-ac', `. ${join(dir, 'corral.env')}; exec ${line} "$@"`, 'sh', ...properties.map((one) => `-D${one}`)],
  ];
}
