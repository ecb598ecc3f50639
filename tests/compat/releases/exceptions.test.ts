// A sentence alone admits no break: a check observes each exception, and an upgrade note describes it.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../harness/places.ts';
import { exceptions, unobserved } from './exceptions.ts';
import type { Exception } from './exceptions.ts';
import { checks, previousRelease, records, releases } from './gate.ts';

const upgrades = join(root, 'docs/upgrades');

/** The recorded releases that each page upgrades from. Four builds report 0.1.0, so they share a page. */
const pages: Record<string, string[]> = {
  '0.2.md': ['ae08aaa', '8e65f7d', 'f5b74321', '7b7e63eb'],
  '0.3.md': ['66399a5f'],
  '0.4.md': ['fe03ba82'],
  '0.5.md': ['4c7b8e0e'],
};

/** Below the introduction, all text but headings is a note. Indented lines belong to the note above them. */
function notesOf(page: string): string[] {
  const text = readFileSync(join(upgrades, page), 'utf8');
  const body = text.slice(text.search(/^(##|-|\||\d+\.) /m));
  const lines = body.replaceAll(/\r?\n +/g, ' ').split(/\r?\n/);
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
}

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

test('every recorded release has one upgrade page, and every page is checked', () => {
  expect(Object.values(pages).flat().toSorted()).toEqual(releases.toSorted());
  const english = readdirSync(upgrades).filter((name) => !name.includes('.zh-CN.'));
  expect(english.toSorted()).toEqual(Object.keys(pages).toSorted());
});

test.each(Object.entries(pages))('the notes of %s and the exceptions match', (page, from) => {
  const notes = notesOf(page);
  const quotes = [...exceptions, ...unobserved].flatMap(({ release, upgradeNote }) =>
    from.includes(release) && upgradeNote ? [{ release, words: upgradeNote }] : [],
  );
  const releasesOf = (note: string): Set<string> =>
    new Set(quotes.filter(({ words }) => note.includes(words)).map(({ release }) => release));
  // On a shared page, a quote must not pass for the note of another release.
  expect({
    notesWithoutException: notes.filter((note) => releasesOf(note).size === 0),
    notesOfSeveralReleases: notes.filter((note) => releasesOf(note).size > 1),
    quotesNotInOneNote: quotes.filter(({ words }) => notes.filter((note) => note.includes(words)).length !== 1),
  }).toEqual({ notesWithoutException: [], notesOfSeveralReleases: [], quotesNotInOneNote: [] });
});

test.each(Object.keys(pages))('the Chinese twin of %s has as many notes', (page) => {
  expect(notesOf(page.replace('.md', '.zh-CN.md'))).toHaveLength(notesOf(page).length);
});
