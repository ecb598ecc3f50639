// This build opens the stored data of every release.

import { expect, onTestFailed, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { root } from '../../harness/places.ts';
import { breaks, formatVersions, observe, storedBy } from './gate.ts';

test.each(formatVersions)('the data of %s opens whole', async (commit) => {
  const dir = tempDir();
  const errors = await observe(root, storedBy(commit), 'read.txt', dir);
  onTestFailed(() => console.log(errors));
  expect(breaks('read.txt', storedBy(commit), dir)).toEqual([]);
});
