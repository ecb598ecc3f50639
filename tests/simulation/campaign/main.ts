// npm run sim: many random runs of a simulated ensemble under the invariant checkers. Every violation is
// printed at once with the command that shows it again; the first one is shrunk. Exit status 1 when there
// is one, or when 5,000 runs have not reached every coverage point.
//
//   npm run sim -- --seeds 20000 [--from 1] [--jobs 2] [--knobs voters=5,...]
//   npm run sim -- --long --seeds 20       runs of up to 200,000 events
//   npm run sim -- --points --seeds 3      each run again for each operation of a disk, with a loss of power after it
//   npm run sim -- --hours 8               all of these in turn, with seeds that no run had before
//   npm run sim -- --seed 42 --shrink      shrinks one failing run
//   npm run sim -- --marks                 prints how often each coverage point was reached
//   npm run sim -- --uncalled              lists the functions of zab, log, engine and hosting that no run called
//   npm run sim -- --seeds 20000 --corpus  keeps a few seeds that reach the most points in packages/sim/corpus.json

import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { checkKnobs } from '@corral/sim';
import type { SeedOptions } from '@corral/sim';
import { readOptions } from '../../harness/options.ts';
import { program, root } from '../../harness/places.ts';
import type { Call } from './calls.ts';
import { Coverage } from './coverage.ts';
import { SeedWorker, nightly, ranges, share } from './pool.ts';
import type { SeedTask, Violation } from './tasks.ts';
import { listUncalled } from './uncalled.ts';

const values = readOptions(
  import.meta.url,
  {
    seeds: { type: 'string', default: '1000' },
    from: { type: 'string' },
    jobs: { type: 'string', default: `${availableParallelism()}` },
    knobs: { type: 'string', default: '' },
    hours: { type: 'string' },
    seed: { type: 'string' },
    shrink: { type: 'boolean', default: false },
    long: { type: 'boolean', default: false },
    points: { type: 'boolean', default: false },
    marks: { type: 'boolean', default: false },
    uncalled: { type: 'boolean', default: false },
    corpus: { type: 'boolean', default: false },
  },
  (given) => {
    checkKnobs(given.knobs);
    for (const name of ['seeds', 'jobs', 'hours'] as const)
      if (!(Number(given[name] ?? 1) > 0)) throw new Error(`--${name} ${given[name]}: expected a number above 0`);
    for (const name of ['seeds', 'jobs', 'from', 'seed'] as const)
      if (!/^\d+$/.test(given[name] ?? '0')) throw new Error(`--${name} ${given[name]}: expected a whole number`);
    if (given.shrink !== (given.seed !== undefined))
      throw new Error('--seed and --shrink go together; to watch one run, use corral sim --seed');
  },
);
const started = performance.now();
const linePauseMs = 60_000;
let nextLine = started + linePauseMs;
let ran = 0;
const violations: Violation[] = [];
const coverage = new Coverage();
const calls: Call[] = [];
const options: SeedOptions = { knobs: values.knobs, ...(values.long && { tier: 'long' }) };

if (values.shrink) await shrinkOne(Number(values.seed), options);
else await campaign();

async function campaign() {
  const module = values.uncalled ? program('tests/simulation/campaign/recording-worker.ts') : undefined;
  const workers = Array.from({ length: Number(values.jobs) }, () => new SeedWorker(module));
  await share(tasks(), workers.length, async (task, at) => {
    const result = await workers[at].run(task, report);
    ran += result.runs;
    coverage.add(result);
    calls.push(...result.calls);
    progress();
  });
  await Promise.all(workers.map((worker) => worker.close()));
  clear();
  if (violations.length > 0) await shrinkOne(violations[0].seed, violations[0].options);
  if (values.marks) console.log(coverage.table());
  if (values.uncalled) console.log(listUncalled(calls));
  if (values.corpus) keepCorpus();
  const isPlain = values.knobs === '' && !values.long && !values.points;
  const isIncomplete = isPlain && coverage.isIncomplete(ran);
  console.log(`${isIncomplete ? 'FAILED: ' : ''}${coverage.summary()}`);
  console.log(summary());
  console.log(`${ran - violations.length} passed, ${violations.length + (isIncomplete ? 1 : 0)} failed`);
  process.exitCode = violations.length === 0 && !isIncomplete ? 0 : 1;
}

function tasks(): Iterable<SeedTask> {
  const from = Number(values.from ?? 1);
  if (values.hours !== undefined)
    return nightly(Number(values.hours), values.from === undefined ? undefined : from, options);
  if (values.points) return ranges(from, Number(values.seeds), 1, { kind: 'points', ...options });
  return ranges(from, Number(values.seeds), values.long ? 1 : 50, options);
}

function report(violation: Violation): void {
  violations.push(violation);
  clear();
  console.log(`${violation.verdict}: ${violation.message}\n  ${violation.again}`);
}

async function shrinkOne(seed: number, given: SeedOptions): Promise<void> {
  const worker = new SeedWorker();
  const { shrunk, failure } = await worker.shrink(seed, given);
  await worker.close();
  console.log(shrunk?.text ?? failure ?? `seed ${seed} breaks no rule`);
}

function keepCorpus() {
  const seeds = coverage.corpus();
  writeFileSync(join(root, 'packages', 'sim', 'corpus.json'), `${JSON.stringify({ seeds }, undefined, 2)}\n`);
  console.log(`${seeds.length} seeds kept in packages/sim/corpus.json`);
}

/** Updates continuously on a terminal, and once a minute otherwise. */
function progress() {
  if (process.stdout.isTTY) return void process.stdout.write(`\r\x1b[K${summary()}`);
  if (performance.now() < nextLine) return;
  nextLine = performance.now() + linePauseMs;
  console.log(summary());
}

function clear() {
  if (process.stdout.isTTY) process.stdout.write('\r\x1b[K');
}

function summary() {
  const seconds = (performance.now() - started) / 1000;
  return `${ran} runs, ${violations.length} violations, ${(ran / seconds).toFixed(0)} runs per second`;
}
