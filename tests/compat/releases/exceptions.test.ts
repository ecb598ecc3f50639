// A sentence alone admits no break: a check observes each exception, and the upgrade guide describes it.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../harness/places.ts';
import { exceptions, unobserved } from './exceptions.ts';
import type { Exception } from './exceptions.ts';
import { checks, previousRelease, records, releases } from './gate.ts';

/** The guide names the releases before 0.2.0 by their commits. */
const versions: Record<string, string> = { '66399a5f': '0.2.0' };

function isObserved({ release = '', check = '', breaks = [] }: Partial<Exception>): boolean {
  if (breaks.length === 0) return false;
  if (check === 'tests') return release === previousRelease;
  return checks.includes(check) && existsSync(join(records, release, check));
}

test('every exception has a reason, and names the breaks of a check that runs', () => {
  expect(exceptions.filter((one) => !one.reason || !isObserved(one))).toEqual([]);
});

test('an exception for the previous release has an upgrade note', () => {
  expect(exceptions.filter((one) => one.release === previousRelease && !one.upgradeNote)).toEqual([]);
});

test('the list of unobserved exceptions is frozen', () => {
  const hash = createHash('sha1').update(JSON.stringify(unobserved)).digest('hex');
  expect(hash, 'change this hash only after deleting an entry').toBe('7dbc1c03280295b41464ca48a01f11b484087461');
});

test.each(releases)('the upgrade notes for %s and its exceptions match', (release) => {
  const guide = readFileSync(join(root, 'docs/guide/operate/upgrade.md'), 'utf8');
  const section =
    guide.split(/^## /m).find((text) => text.startsWith(`From ${versions[release] ?? `release ${release}`}`)) ?? '';
  const withoutTableHeads = section.replaceAll(/^\|.*\r?\n\| -.*/gm, '');
  const notes: string[] = withoutTableHeads.replaceAll(/\r?\n +/g, ' ').match(/^[-|] .*/gm) ?? [];
  const quotes = [...exceptions, ...unobserved].flatMap((one) =>
    one.release === release ? (one.upgradeNote ?? []) : [],
  );
  expect({
    notesWithoutException: notes.filter((note) => !quotes.some((quote) => note.includes(quote))),
    quotesWithoutNote: quotes.filter((quote) => !notes.some((note) => note.includes(quote))),
  }).toEqual({ notesWithoutException: [], quotesWithoutNote: [] });
});
