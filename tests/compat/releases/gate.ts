// The records of releases, and how a checkout is compared with them.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { asset, program } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { contractBreaks } from './shapes.ts';
import type { Contract } from './shapes.ts';

export const lastRelease = { version: '0.5.0', commit: '626328f7' };

const records = asset('tests', 'compat', 'releases', 'test-data');

/** What the docs of the last release show as current. */
export const documented = join(records, 'documented');
export const documentedFiles = ['declarations.json', 'routes.json', 'surface.txt'];

/** The commits of the releases that brought a new format. */
export const formatVersions = readdirSync(records).filter((name) => /^[\da-f]+$/.test(name));
export const releases = [...new Set([...formatVersions, lastRelease.commit])];
export const storedBy = (commit: string): string => join(records, commit);

/** Writes to `dir` what `checkout` gives for a file of the directory `record`. Returns the errors of failed commands. */
export const observe = (checkout: string, record: string, file: string, dir: string): Promise<string> =>
  run(process.execPath, [program('tests/compat/releases/observe.ts'), checkout, record, file, dir]);

/** An indented line belongs to the command above it. */
function facts(text: string): string[] {
  let command = '';
  return text.split('\n').map((line) => (line.startsWith('  ') ? `${command} -> ${line.slice(2)}` : (command = line)));
}

/** Removals and changes between two observations. */
export function breaks(file: string, oldDir: string, newDir: string): string[] {
  const [old, now] = [oldDir, newDir].map((dir) => readFileSync(join(dir, file), 'utf8'));
  if (file.endsWith('.json')) return contractBreaks(JSON.parse(old) as Contract, JSON.parse(now) as Contract);
  const kept = new Set(facts(now));
  return facts(old).filter((fact) => !kept.has(fact));
}
