// Runs before each test file. One that mocks a module must neither get nor leave cached modules.

import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { configureGlobal } from 'fast-check';
import { afterAll, expect, vi } from 'vitest';
import { seed } from './tier.ts';

configureGlobal({ seed });
// A test that runs `npm test` must not overwrite the results of this run.
delete process.env.TEST_RESULTS;

/** These tests describe the files of a Linux machine in memory, so they use its paths on Windows too. */
const linuxFiles = [
  /config\/(image-variables|java-values|load|membership|protections|quorum-keys|startup-mode)\.test/,
  /(kubernetes\/supervised-server|four-letter\/words|lifecycle\/start-errors)\.test/,
];

const file = expect.getState().testPath!;
const mocksPaths = process.platform === 'win32' && linuxFiles.some((pattern) => pattern.test(file));
if (mocksPaths) vi.doMock('node:path', () => ({ ...posix, default: posix }));
const mocksModules = mocksPaths || readFileSync(file, 'utf8').includes('vi.mock(');
if (mocksModules) vi.resetModules();

/** Of this worker, and of the child processes that have ended. Linux counts it in hundredths of a second. */
function cpuSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / 100;
}
const cpuBefore = process.platform === 'linux' ? cpuSeconds() : undefined;

// oxlint-disable-next-line no-empty-pattern -- vitest reads the names of fixtures from this pattern
afterAll(({}, { meta }) => {
  if (cpuBefore !== undefined) Object.assign(meta, { cpuSeconds: cpuSeconds() - cpuBefore });
  if (mocksPaths) vi.doUnmock('node:path');
  if (mocksModules) vi.resetModules();
  vi.useRealTimers();
});
