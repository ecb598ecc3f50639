// An export holds values and password hashes, so its file is private, however a script names it.

import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../../harness/fixtures.ts';
import { asset } from '../../../harness/places.ts';
import { run } from '../../../harness/process.ts';

const source = JSON.stringify({ corral: 1, root: '/', nodes: [{ path: '/db', data: 'the-secret' }] });

test.skipIf(process.platform === 'win32').each([
  ['copy -f out', 0o600, /^\{/],
  ['echo old > out; copy -f out', 0o600, /^\{/],
  ['echo old > real; ln -s real out; copy -f out; test -L out', 0o600, /^\{/],
  ['copy > out', 0o600, /^\{/],
  ['copy -f /dev/stdout > out', 0o600, /^\{/],
  ['echo log > out; copy -f /dev/stdout >> out', 0o644, /^log\n\{/],
  ['copy -f /dev/stdout | cat > out', 0o644, /^\{/],
  ['mkfifo pipe; cat pipe > out & copy -f pipe; wait', 0o644, /^\{/],
])('%s', async (script, mode, start) => {
  const cwd = tempDir();
  writeFileSync(join(cwd, 'source.json'), source);
  const copy = `copy() { "${process.execPath}" "${asset('packages/cli/dist/main.js')}" export source.json "$@"; }`;
  await run('sh', ['-ec', `umask 022; ${copy}; ${script}`], { cwd });
  expect(statSync(join(cwd, 'out')).mode & 0o777).toBe(mode);
  expect(readFileSync(join(cwd, 'out'), 'utf8')).toMatch(start);
  expect(readFileSync(join(cwd, 'out'), 'utf8')).toContain('the-secret');
});
