// Compares a checkout with the record of a release.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { asset, program } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { contractBreaks } from './shapes.ts';
import type { Contract } from './shapes.ts';

export const records = asset('tests', 'compat', 'releases', 'test-data');
export const releases = readdirSync(records).filter((name) => !name.startsWith('.'));
/** The commit of the last release. */
export const lastRelease = '626328f7';
export const checks = ['read.txt'];

/** Writes the file of the check into `dir`, and returns the error output of commands that failed. */
export const observe = (checkout: string, release: string, check: string, dir: string): Promise<string> =>
  run(process.execPath, [
    program('tests/compat/releases/observe.ts'),
    checkout,
    join(records, release),
    check,
    join(dir, check),
  ]);

/** An indented line belongs to the command above it. */
function facts(text: string): string[] {
  let command = '';
  return text.split('\n').map((line) => (line.startsWith('  ') ? `${command} -> ${line.slice(2)}` : (command = line)));
}

/** Removals and changes between two observations. */
export function breaks(check: string, oldDir: string, newDir: string): string[] {
  const [old, now] = [oldDir, newDir].map((dir) => readFileSync(join(dir, check), 'utf8'));
  if (check.endsWith('.json')) return contractBreaks(JSON.parse(old) as Contract, JSON.parse(now) as Contract);
  const kept = new Set(facts(now));
  return facts(old).filter((fact) => !kept.has(fact));
}
