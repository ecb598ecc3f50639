// No test is left out of the tiers, and `.ci/run` reports no pass that it has not seen.

import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../harness/fixtures.ts';
import { asset, root } from '../harness/places.ts';
import { parts } from '../tiers.mjs';

const testsIn = (dir: string): string[] =>
  readdirSync(join(root, dir), { withFileTypes: true }).flatMap((entry) => {
    if (/^(node_modules|dist|test-data|\..*)$/.test(entry.name)) return [];
    const path = `${dir}/${entry.name}`;
    if (entry.isDirectory()) return testsIn(path);
    return entry.name.includes('.test.') ? [path] : [];
  });

const withSh = test.skipIf(process.platform === 'win32');

test('every test file belongs to exactly one part', () => {
  const globs = Object.values(parts).flatMap(({ dirs = [] }) => dirs.map((dir) => `${dir}/**/*.test.{ts,mjs}`));
  for (const file of testsIn('.'))
    expect(
      globs.filter((glob) => matchesGlob(file.slice(2), glob)),
      file,
    ).toHaveLength(1);
});

withSh('a part that fails or leaves no result fails the run, and --resume repeats only such parts', () => {
  const cwd = tempDir();
  const ci = (npm: string, ...args: string[]) => {
    writeFileSync(join(cwd, 'npm'), `#!/bin/sh\n${npm}\n`, { mode: 0o755 });
    const { status, stdout } = spawnSync(process.execPath, [asset('tools/ci.mjs'), ...args], {
      cwd,
      env: { PATH: cwd },
      encoding: 'utf8',
    });
    return [status, stdout.trim().split('\n').at(-1)];
  };
  const onlyBuilds = '[ "$2" = build ]';
  expect(ci('true', 'lint', 'faults')).toEqual([1, '1 passed, 1 failed']);
  expect(ci(onlyBuilds, 'lint', '--resume')).toEqual([0, '1 passed, 0 failed']);
  expect(ci(onlyBuilds, 'lint')).toEqual([1, '0 passed, 1 failed']);
  expect(ci('true', 'lint', '--resume')).toEqual([0, '1 passed, 0 failed']);
  expect(ci('false', 'lint')).toEqual([1, '0 passed, 1 failed']);
  expect(ci('true', 'lnit')[0]).toBe(2);
});
