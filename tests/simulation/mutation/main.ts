// npm run mutate: mutation testing of the core. Each defect (an off-by-one bound, an inverted condition, a removed
// call) faces random simulator runs, then the core's tests. Survivors are listed with their locations.
//
//   npm run mutate -- [--count 100] [--seed 1] [--only zab/election] [--runs 150]
//
// The seed chooses the defects; --runs is the number of simulated runs for each. --only may be repeated, and may name a
// line: zab/quorum.ts:40.

import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readOptions } from '../../harness/options.ts';
import { root } from '../../harness/places.ts';
import { Random } from '../../harness/random.ts';
import { MutantLab } from '../mutants/mutant.ts';
import { SeedWorker } from '../campaign/pool.ts';
import { applied, changesOf } from './changes.ts';
import type { Change } from './changes.ts';

const values = readOptions(import.meta.url, {
  count: { type: 'string', default: '100' },
  seed: { type: 'string', default: '1' },
  only: { type: 'string', multiple: true, default: [''] },
  runs: { type: 'string', default: '150' },
});
const areas = ['zab', 'log', 'sessions', 'watches', 'pipeline'];
/** A defect may make a loop endless. It counts as found after several times the duration of the unchanged code. */
const waitMsMax = { runs: 3_600_000, tests: 3_600_000 };

interface Defect {
  readonly file: string;
  readonly source: string;
  readonly change: Change;
}

const core = join(root, 'packages/core/src');

function everyDefect(): Defect[] {
  const files = areas
    .flatMap((area) =>
      readdirSync(join(core, area), { recursive: true, encoding: 'utf8' }).map((file) => join(area, file)),
    )
    .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts') && !file.includes('testing'))
    .sort();
  return files.flatMap((file) => {
    const source = readFileSync(join(core, file), 'utf8');
    return changesOf(source)
      .filter(({ line }) => values.only.some((only) => file.startsWith(only) || only === `${file}:${line}`))
      .map((change) => ({ file, source, change }));
  });
}

function sample(defects: Defect[], count: number): Defect[] {
  const random = new Random(Number(values.seed));
  return Array.from(
    { length: Math.min(count, defects.length) },
    () => defects.splice(random.below(defects.length), 1)[0],
  );
}

const directory = mkdtempSync(join(tmpdir(), 'corral-mutation-'));
const copy = join(directory, 'packages/core/src');

/** A copy of the core with its tests, in which one file at a time is changed. */
function prepareTests(): void {
  mkdirSync(copy, { recursive: true });
  cpSync(core, copy, { recursive: true });
  for (const file of ['packages/core/package.json', 'tests/harness/tier.ts'])
    cpSync(join(root, file), join(directory, file));
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  writeFileSync(join(directory, 'vitest.config.mjs'), 'export default { test: { testTimeout: 0, hookTimeout: 0 } };');
}

/** Whether a test of the core fails with the change. */
async function failsTests({ file, source, change }: Defect): Promise<boolean> {
  const target = join(copy, file);
  writeFileSync(target, applied(source, change));
  const vitest = join(root, 'node_modules/vitest/vitest.mjs');
  const child = spawn(
    process.execPath,
    [vitest, 'run', '--bail', '1', '--no-isolate', '--maxWorkers', '1', '--root', directory],
    {
      cwd: directory,
      stdio: 'ignore',
      detached: true,
    },
  );
  const late = setTimeout(() => process.kill(-child.pid!, 'SIGKILL'), waitMsMax.tests);
  const code = await new Promise((resolve) => child.once('exit', resolve));
  clearTimeout(late);
  writeFileSync(target, source);
  return code !== 0;
}

/** Whether a random run breaks a rule with the change. */
async function failsRuns(lab: MutantLab, { file, source, change }: Defect): Promise<boolean> {
  const worker = new SeedWorker(await lab.makeWith('defect', `packages/core/src/${file}`, applied(source, change)));
  const runs = worker.run({ from: 1, to: Number(values.runs) + 1, stopsAtFirst: true }).then(
    ({ found }) => found.length > 0,
    // It could not even be loaded, or ran out of memory.
    () => true,
  );
  let late: NodeJS.Timeout | undefined;
  const endless = new Promise<boolean>((resolve) => (late = setTimeout(resolve, waitMsMax.runs, true)));
  const found = await Promise.race([runs, endless]);
  clearTimeout(late);
  await worker.close();
  return found;
}

/** Runs or tests that fail without a defect would give a perfect score. */
async function calibrate(lab: MutantLab, { file, source, change }: Defect): Promise<void> {
  const harmless = { file, source, change: { ...change, text: source.slice(change.start, change.end) } };
  for (const kind of ['runs', 'tests'] as const) {
    const began = performance.now();
    if (await (kind === 'runs' ? failsRuns(lab, harmless) : failsTests(harmless)))
      throw new Error(`the ${kind} fail without any defect: fix that first`);
    waitMsMax[kind] = 5 * (performance.now() - began);
  }
}

prepareTests();
const lab = new MutantLab();
const all = everyDefect();
const chosen = sample(all.slice(), Number(values.count));
if (chosen.length === 0)
  throw new Error(`nothing to change: --only ${values.only.join(', ') || '(all)'}, --count ${values.count}`);
console.log(`${chosen.length} of ${all.length} defects, seed ${values.seed}`);
await calibrate(lab, chosen[0]);
const noticed = { runs: 0, tests: 0 };
const survivors: string[] = [];
for (const defect of chosen) {
  const place = `${defect.file}:${defect.change.line}`;
  const by = (await failsRuns(lab, defect)) ? 'runs' : (await failsTests(defect)) ? 'tests' : undefined;
  if (by === undefined) survivors.push(`${place}  ${defect.change.what}`);
  else noticed[by]++;
  console.log(`${(by ?? 'MISSED').padEnd(7)} ${place}  ${defect.change.what}`);
}
lab.close();
rmSync(directory, { recursive: true, force: true });
const total = noticed.runs + noticed.tests;
console.log(
  `\n${survivors.length} survivors:\n${survivors
    .sort()
    .map((line) => `  ${line}`)
    .join('\n')}`,
);
console.log(
  `noticed by runs: ${noticed.runs}, by tests: ${noticed.tests}; score ${((100 * total) / chosen.length).toFixed(0)} %`,
);
