// The gate distinguishes an addition to a declaration from a break.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { declarations } from './declarations.ts';
import { contractBreaks } from './shapes.ts';
import type { Contract } from './shapes.ts';

const released = `
  interface Options { /** @default 5 */ limit?: number; mode?: 'a' | 'b'; clock?: { now(): number } }
  declare class Lock { #private; path: string; release(): void }
  export interface Limits { interval: number }
  export function lock(path: string, options?: Options): Promise<Lock>;`;

const changes: [from: string, to: string, ...breaks: string[]][] = [
  ['mode?', 'added?: string; mode?'],
  ["'b'", "'b' | 'c'"],
  ['Options)', 'Options, added?: number)'],
  ['Options)', 'Options & { added?: number })'],
  ['release()', 'added: number; release(why: string): void; release()'],
  ['Options', 'Renamed'],
  ['class Lock', 'class Lock<T = never>'],
  ['Lock { #private; path: string;', 'Lock<T = never> {', 'Lock.path is removed'],
  ['limit', 'max', 'Options.limit is removed'],
  ['5', '6', 'Options.limit no longer defaults to 5'],
  [" | 'b'", '', 'Options.mode is no longer "b"'],
  ['mode?', 'mode', 'Options.mode is now required'],
  ['now()', 'uuid(): string; now()', 'Options.clock.uuid is now required'],
  ['release()', 'private release()', 'Lock.release is removed'],
  ['release()', 'release(why: string)', 'Lock.release now requires 1 arguments'],
  [', options?: Options', '', 'lock(argument 2) is removed'],
  ['<Lock>', '<Lock | null>', 'lock() may now be null'],
  ['now()', 'now?()'],
  ['path: string;', 'path?: string;', 'Lock.path is now optional'],
  ['interval', 'interval?', 'Limits.interval is now optional'],
  ['interval: number', 'interval: number | undefined', 'Limits.interval may now be undefined'],
];

let all: Contract;
beforeAll(() => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-test-'));
  const versions = [released, ...changes.map(([from, to]) => released.replaceAll(from, to))];
  const entries = versions.map((_, at) => ({ name: `${at}`, types: join(dir, `${at}.d.ts`) }));
  for (const [at, { types }] of entries.entries()) writeFileSync(types, versions[at].replace('{ /**', '{\n/**'));
  all = declarations(entries);
  rmSync(dir, { recursive: true });
});

const version = (at: number): Contract => ({
  types: all.types,
  roots: { lock: all.roots[`${at} lock`], 'type Limits': all.roots[`type ${at} Limits`] },
});

for (const [at, [from, to, ...breaks]] of changes.entries())
  test(`"${from}" becomes "${to}"`, () => expect(contractBreaks(version(0), version(at + 1))).toEqual(breaks));
