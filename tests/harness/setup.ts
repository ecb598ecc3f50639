// Runs before each test file. Files share workers, so one that mocks a module must neither get nor leave cached modules.

import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { configureGlobal } from 'fast-check';
import { afterAll, expect, vi } from 'vitest';
import { seed } from './tier.ts';

configureGlobal({ seed });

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

afterAll(() => {
  if (mocksPaths) vi.doUnmock('node:path');
  if (mocksModules) vi.resetModules();
  vi.useRealTimers();
});
