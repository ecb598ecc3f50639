// The permitted differences from earlier releases. README.md has the rules.

import { readFileSync } from 'node:fs';
import { asset } from '../../harness/places.ts';

export interface Exception {
  release: string;
  /** A file of the release's record, or `tests` for its own tests. */
  check: string;
  breaks: string[];
  reason: string;
  /** Words from the note in the upgrade guide. Absent if no program is affected. */
  upgradeNote?: string;
}

const read = (file: string): unknown => JSON.parse(readFileSync(asset('tests/compat/releases', file), 'utf8'));

export const exceptions = read('exceptions.json') as Exception[];
/** Older exceptions that no check observes. The list is frozen. */
export const unobserved = read('unobserved.json') as Omit<Exception, 'check' | 'breaks'>[];
/** Tests of the previous release that fail only on the wording of a message, each with what changed. */
export const reworded = read('previous-tests/reworded.json') as Record<string, string>;

export const allowedBreaks = (release: string, check: string): string[] =>
  exceptions.flatMap((one) => (one.release === release && one.check === check ? one.breaks : []));

export const compare = (found: string[], allowed: string[]): { broken: string[]; staleExceptions: string[] } => ({
  broken: found.filter((one) => !allowed.includes(one)),
  staleExceptions: allowed.filter((one) => !found.includes(one)),
});
