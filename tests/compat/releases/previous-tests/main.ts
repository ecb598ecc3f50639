// Runs the previous release's tests against this build. Arguments select the files whose path contains one of them.

import { mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { startVitest } from 'vitest/node';
import type { TestModule, Vitest } from 'vitest/node';
import { store } from '../../../harness/places.ts';
import { allowedBreaks, compare, reworded } from '../exceptions.ts';
import { previousRelease } from '../gate.ts';
import { Workspace, keptPackages } from './workspace.ts';

const { values, positionals } = parseArgs({
  options: { list: { type: 'boolean' }, workers: { type: 'string', default: '3' } },
  allowPositionals: true,
});
const isWanted = (file: string): boolean => positionals.length === 0 || positionals.some((one) => file.includes(one));

async function runTests(dir: string, files: string[]): Promise<Vitest> {
  // The same tests must fail in every run, so their size and seed are fixed.
  Object.assign(process.env, { TIER: 'ci', SEED: '1', NODE_COMPILE_CACHE: join(store, 'compile-cache') });
  process.chdir(dir);
  return await startVitest('test', [], {
    config: false,
    watch: false,
    cache: false,
    isolate: false,
    include: files,
    // Of some files, only the set-up is public.
    passWithNoTests: true,
    reporters: ['default'],
    setupFiles: ['tests/harness/setup.ts'],
    alias: Object.fromEntries(
      keptPackages.map((one) => [`@corral/${one}`, join(dir, 'packages', one, 'src/index.ts')]),
    ),
    server: { deps: { external: [/\/packages\/\w+\/dist\//] } },
    maxWorkers: Number(values.workers),
    testTimeout: 300_000,
    hookTimeout: 300_000,
    slowTestThreshold: 10_000,
  });
}

function failuresIn(file: TestModule): string[] {
  const tests = [...file.children.allTests('failed'), ...file.children.allTests('pending')];
  const names = tests.map(({ fullName }) => fullName);
  if ([file, ...file.children.allSuites()].some((suite) => suite.errors().length > 0)) names.push('(set-up)');
  return names.map((name) => `${file.relativeModuleId} > ${name}`);
}

function unhandled(error: unknown): string {
  const { name, VITEST_TEST_PATH: file = '.' } = error as Error & { VITEST_TEST_PATH?: string };
  return `${relative('.', file)} > (unhandled ${name})`;
}

/** Prints the differences, and returns whether exactly the listed ones occurred. */
function judge({ state }: Vitest, files: string[]): boolean {
  const ended = state.getTestModules().filter((file) => !['queued', 'pending'].includes(file.state()));
  const found = [
    ...ended.flatMap(failuresIn),
    ...files.filter((file) => !ended.some((one) => one.relativeModuleId === file)).map((file) => `${file} did not end`),
    ...state.getUnhandledErrors().map(unhandled),
  ];
  if (!ended.some((file) => [...file.children.allTests('passed')].length > 0)) found.push('no test passed');
  const listed = [...allowedBreaks(previousRelease, 'tests'), ...Object.keys(reworded)];
  const allowed = listed.filter((test) => isWanted(test.split(' > ')[0]));
  const result = compare(found, allowed);
  console.log(`Release ${previousRelease}: ${files.length} test files, ${allowed.length} listed differences`);
  console.log(JSON.stringify(result, undefined, 2));
  return result.broken.length === 0 && result.staleExceptions.length === 0;
}

mkdirSync(store, { recursive: true });
const workspace = realpathSync(mkdtempSync(join(tmpdir(), 'corral-previous-')));
process.once('exit', () => rmSync(workspace, { recursive: true }));
const selected = await new Workspace(workspace, previousRelease).prepare(isWanted);
const unmatched = positionals.filter((one) => !selected.some((file) => file.includes(one)));
if (selected.length === 0 || unmatched.length > 0)
  throw new Error(`no public test of ${previousRelease} matches ${unmatched.join(', ')}; see --list`);
if (values.list) console.log(selected.sort().join('\n'));
else process.exit(judge(await runTests(workspace, selected), selected) ? 0 : 1);
