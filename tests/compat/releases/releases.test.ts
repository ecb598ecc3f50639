// Programs and stored data of every release work with this build.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { root } from '../../harness/places.ts';
import { breaks, checks, observe, records, releases } from './gate.ts';

interface Exception {
  release: string;
  check: string;
  breaks: string[];
  reason: string;
  upgradeNote: string;
}

const exceptions = JSON.parse(readFileSync(new URL('exceptions.json', import.meta.url), 'utf8')) as Exception[];

test.each(checks)('nothing in %s of any release is removed or changed', async (check) => {
  const dir = tempDir();
  let errors = '';
  onTestFailed(() => console.log(errors));
  for (const release of releases) {
    // Only the scripts differ between releases.
    if (release === releases[0] || ['use.txt', 'read.txt'].includes(check))
      errors += await observe(root, release, check, dir);
    const found = breaks(check, join(records, release), dir);
    const allowed = exceptions.flatMap((one) => (one.release === release && one.check === check ? one.breaks : []));
    const broken = found.filter((one) => !allowed.includes(one));
    const staleExceptions = allowed.filter((one) => !found.includes(one));
    expect.soft({ broken, staleExceptions }, `release ${release}`).toEqual({ broken: [], staleExceptions: [] });
  }
});

test('every exception names a recorded check, a reason and an upgrade note', () => {
  const isComplete = (one: Exception): unknown =>
    releases.includes(one.release) && checks.includes(one.check) && one.breaks.length && one.reason && one.upgradeNote;
  expect(exceptions.filter((one) => !isComplete(one))).toEqual([]);
});
