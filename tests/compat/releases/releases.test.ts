// Programs and stored data of every release work with this build.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { root } from '../../harness/places.ts';
import { allowedBreaks, compare } from './exceptions.ts';
import { breaks, checks, observe, records, releases, scriptOf } from './gate.ts';

test.each(checks)('nothing in %s of any release is removed or changed', async (check) => {
  const dir = tempDir();
  const outputs = tempDir();
  let errors = '';
  onTestFailed(() => console.log(errors));
  for (const release of releases) {
    const script = scriptOf(release, check);
    if (script !== undefined && ![script, join(records, release, check)].some(existsSync)) continue;
    if (release === releases[0] || script !== undefined) errors += await observe(root, release, check, dir, outputs);
    const found = breaks(check, join(records, release), dir);
    const result = compare(found, allowedBreaks(release, check));
    expect.soft(result, `release ${release}`).toEqual({ broken: [], staleExceptions: [] });
  }
});
