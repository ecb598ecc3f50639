// Directories that end with the current test. A package may not import those of tests/harness.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, onTestFinished } from 'vitest';

function dirUntil(atEnd: (remove: () => void) => void): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-test-'));
  atEnd(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

export const tempDir = (): string => dirUntil(onTestFinished);

/** Lasts for all tests of the current file or `describe`. */
export const suiteDir = (): string => dirUntil(afterAll);
