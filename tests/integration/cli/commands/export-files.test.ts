// An export holds values and password hashes, so its file is private, however a script names it.

import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../../harness/fixtures.ts';
import { asset } from '../../../harness/places.ts';
import { run } from '../../../harness/process.ts';

/** Runs a script in which `copy` exports one node. Returns the path of its file `out`. */
async function outputOf(script: string, node: object = {}): Promise<string> {
  const cwd = tempDir();
  const nodes = [{ path: '/db', data: 'the-secret', ...node }];
  writeFileSync(join(cwd, 'source.json'), JSON.stringify({ corral: 1, root: '/', nodes }));
  const copy = `copy() { "${process.execPath}" "${asset('packages/cli/dist/main.js')}" export source.json "$@"; }`;
  await run('sh', ['-ec', `umask 022; ${copy}; ${script}`], { cwd });
  return join(cwd, 'out');
}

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
  const out = await outputOf(script);
  expect(statSync(out).mode & 0o777).toBe(mode);
  expect(readFileSync(out, 'utf8')).toMatch(start);
  expect(readFileSync(out, 'utf8')).toContain('the-secret');
});

test.skipIf(process.platform === 'win32')('a file that stays public gets no protected value', async () => {
  const acl = [{ scheme: 'ip', id: '127.0.0.1', perms: 'r' }];
  const out = await outputOf('echo log > out; copy >> out 2>&1 || echo "exit $?" >> out', { acl });
  expect(readFileSync(out, 'utf8')).toMatch(/^log\n.*use -f FILE.*\nexit 1\n$/);
});
