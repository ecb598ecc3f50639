import * as fs from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { NodeFiles } from './node-files.ts';
import { PlannedFiles } from './planned-files.ts';

test('a 5 GiB log is truncated on disk only when the plan is applied', () => {
  const dir = tempDir();
  const [log, size] = [join(dir, 'log.1'), 5 * 2 ** 30];
  fs.writeFileSync(log, 'abcdef');
  fs.truncateSync(log, size);
  const large = new PlannedFiles(new NodeFiles());
  large.truncate(log, size - 10);
  expect([large.size(log), large.read(log, size - 12, 100).length, large.read(log, size - 5, 1).length]).toEqual([
    size - 10,
    2,
    0,
  ]);
  const small = new PlannedFiles(new NodeFiles());
  small.truncate(log, 3);
  expect(fs.statSync(log).size).toBe(size);
  small.apply();
  expect(fs.readFileSync(log, 'utf8')).toBe('abc');
});
