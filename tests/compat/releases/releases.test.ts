// This build opens the stored data of every release.

import { join } from 'node:path';
import { expect, onTestFailed, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { root } from '../../harness/places.ts';
import { breaks, observe, records, releases } from './gate.ts';

test.each(releases)('the data of %s opens whole', async (release) => {
  const dir = tempDir();
  const errors = await observe(root, release, 'read.txt', dir);
  onTestFailed(() => console.log(errors));
  expect(breaks('read.txt', join(records, release), dir)).toEqual([]);
});
