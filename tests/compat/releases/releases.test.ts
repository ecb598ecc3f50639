// Programs and stored data of every release work with this build.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { root } from '../../harness/places.ts';
import { breaks, checks, observe, records, releases, scriptOf } from './gate.ts';

interface Exception {
  release: string;
  /** Absent if no frozen program shows the change. */
  check?: string;
  breaks?: string[];
  reason: string;
  /** Words from the note in the upgrade guide. Absent if no program is affected. */
  upgradeNote?: string;
}

const exceptions = JSON.parse(readFileSync(new URL('exceptions.json', import.meta.url), 'utf8')) as Exception[];

test.each(checks)('nothing in %s of any release is removed or changed', async (check) => {
  const dir = tempDir();
  let errors = '';
  onTestFailed(() => console.log(errors));
  for (const release of releases) {
    const script = scriptOf(release, check);
    if (script !== undefined && ![script, join(records, release, check)].some(existsSync)) continue;
    if (release === releases[0] || script !== undefined) errors += await observe(root, release, check, dir);
    const found = breaks(check, join(records, release), dir);
    const allowed = exceptions.flatMap((one) => (one.release === release && one.check === check ? one.breaks! : []));
    const broken = found.filter((one) => !allowed.includes(one));
    const staleExceptions = allowed.filter((one) => !found.includes(one));
    expect.soft({ broken, staleExceptions }, `release ${release}`).toEqual({ broken: [], staleExceptions: [] });
  }
});

test('every exception has a reason, and recorded breaks or an upgrade note', () => {
  const isComplete = ({ release, reason, check, breaks: lines, upgradeNote }: Exception): unknown =>
    releases.includes(release) &&
    reason &&
    (check === undefined ? upgradeNote : checks.includes(check) && lines?.length);
  expect(exceptions.filter((one) => !isComplete(one))).toEqual([]);
});

test.each(releases)('the upgrade notes for %s and its exceptions match', (release) => {
  const guide = readFileSync(join(root, 'docs/guide/operate/upgrade.md'), 'utf8');
  const section = guide.split(/^## /m).find((text) => text.startsWith(`From release ${release}`)) ?? '';
  const withoutTableHeads = section.replaceAll(/^\|.*\r?\n\| -.*/gm, '');
  const notes: string[] = withoutTableHeads.replaceAll(/\r?\n +/g, ' ').match(/^[-|] .*/gm) ?? [];
  const quotes = exceptions.flatMap((one) => (one.release === release ? (one.upgradeNote ?? []) : []));
  expect({
    notesWithoutException: notes.filter((note) => !quotes.some((quote) => note.includes(quote))),
    quotesWithoutNote: quotes.filter((quote) => !notes.some((note) => note.includes(quote))),
  }).toEqual({ notesWithoutException: [], quotesWithoutNote: [] });
});
