// `.ci/run` reports no pass that it has not seen, and a failure costs one part.

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { asset } from '../../harness/places.ts';

/** A checkout whose `npm` and `node` are scripts. By default they succeed, and a project passes one test. */
function checkout() {
  const cwd = tempDir();
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), text, { mode: 0o755 });
  };
  execFileSync('git', ['init', '-q'], { cwd });
  write('.gitignore', '.interop');
  write('package.json', '{ "type": "module" }');
  write('dist/programs/tests/packaging/one-file/build.js', "export const releaseOfNode = () => 'shipped/node';");
  write('bin/npm', '#!/bin/sh\neval "$NPM"');
  const pass = `echo '{"passed":1,"hasEnded":true}' >"$TEST_RESULTS/$part"`;
  write('shipped/node', `#!/bin/sh\n[ "$TEST_RESULTS" ] || exit\npart=\${2#*=}\neval "$BEFORE"\n${pass}`);
  const ci = (args: string, env = {}) => {
    const { status, stdout } = spawnSync(process.execPath, [asset('tools/ci.mjs'), ...args.split(' ')], {
      cwd,
      env: { PATH: `${cwd}/bin:${process.env.PATH}`, ...env },
      encoding: 'utf8',
    });
    const [ran, seed] = [/parts: (.*)/, /SEED=(\d+)/].map((pattern) => pattern.exec(stdout)?.[1]);
    return { end: `${status}: ${stdout.trim().split('\n').at(-1)}`, ran, seed, stdout };
  };
  return { ci, write, cwd };
}

test('fails if the build or a part fails, or if a part leaves no result', () => {
  const { ci } = checkout();
  expect(ci('lint faults')).toMatchObject({ end: '0: 2 passed, 0 failed', seed: '1' });
  expect(ci('lint faults', { BEFORE: 'exit' }).end).toBe('1: 1 passed, 1 failed');
  expect(ci('lint faults', { NPM: '[ "$2" = build ]' }).end).toBe('1: 1 passed, 1 failed');
  expect(ci('faults', { NPM: 'false' }).end).toBe('1: 0 passed, 1 failed');
  expect(ci('lnit').end).toBe('2: ');
});

test('--resume repeats only the parts that failed or changed, with their seed', () => {
  const { ci, write } = checkout();
  const resume = (env?: object) => ci('full fuzz faults --resume', env);
  const { end, seed } = resume({ BEFORE: '[ $part != fuzz ] || exit 1' });
  expect(end).toBe('1: 1 passed, 1 failed');
  for (const file of ['README.md', 'tests/fuzz/client/a.test.ts']) write(file, 'edited');
  expect(resume()).toMatchObject({ end: '0: 2 passed, 0 failed', ran: 'fuzz', seed });
  write('tests/faults/a.test.ts', "sized('KILLS')");
  expect(resume({ KILLS: '0' }).ran).toBe('faults');
  expect(resume().ran).toBe('faults');
  write('packages/core/src/a.ts', 'edited');
  expect(resume().ran).toBe('faults fuzz');
});

test('stops a part that hangs, and runs the next', () => {
  const env = { BEFORE: '[ $part != faults ] || sleep 9999', PART_MINUTES: '0.1' };
  const { end, stdout } = checkout().ci('full fuzz faults', env);
  expect(stdout).toContain('FAILED faults: stopped at the limit');
  expect(end).toBe('1: 1 passed, 1 failed');
});

test('tests that compute run beside those that wait, and tests of real time after both', () => {
  const meet = 'touch $part; until [ -e faults -a -e simulation ]; do sleep 0.1; done; sleep 0.2; touch $part.end';
  const BEFORE = `if [ $part = timing ]; then [ -e faults.end -a -e simulation.end ] || exit; else ${meet}; fi`;
  const { end } = checkout().ci('release --exact faults simulation timing', { BEFORE, PART_MINUTES: '1' });
  expect(end).toBe('0: 3 passed, 0 failed');
});

test('a soak draws seeds until a round fails, and does not pass without a test', () => {
  const { ci } = checkout();
  const { end, stdout } = ci('soak fuzz --minutes 5', { BEFORE: 'mkdir first || mkdir second || exit' });
  expect(end).toBe('1: 2 passed, 1 failed');
  expect(new Set(stdout.match(/SEED=\d+/g)).size).toBe(3);
  const hung = ci('soak fuzz --minutes 0.02', { BEFORE: 'sleep 9999' });
  expect(hung.stdout).toContain('fuzz: unfinished');
  expect(hung.end).toBe('1: 0 passed, 1 failed');
  expect(ci('release --minutes 5').end).toBe('2: ');
});

test('an unhandled error is recorded although vitest is killed before its end', () => {
  const { write, cwd } = checkout();
  write('vitest.config.js', "export default { test: { name: 'part', globals: true } };");
  write('a.test.js', "test('a', () => new Promise((end) => Promise.reject(Error('boom')) && setTimeout(end, 50)));");
  write('kill.js', "export default class { onTestModuleEnd() { process.kill(process.pid, 'SIGKILL'); } }");
  const flags = ['--pool=threads', `--reporter=${asset('tools/test/reporter.mjs')}`, '--reporter=./kill.js'];
  const vitest = [asset('node_modules/vitest/vitest.mjs'), 'run', ...flags];
  expect(spawnSync(process.execPath, vitest, { cwd, env: { TEST_RESULTS: cwd } }).signal).toBe('SIGKILL');
  expect(readFileSync(join(cwd, 'part'), 'utf8')).toContain('unhandled error: boom');
});
