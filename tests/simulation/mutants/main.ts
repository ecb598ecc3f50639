// npm run sim:mutants: records in each patch of packages/sim/mutants a seed whose random run finds the defect, and rewrites
// the table in docs/simulation-mutants.md. A recorded seed that still works stays.
//
//   npm run sim:mutants -- [--mutant A14]... [--seeds 40000] [--jobs 2]

import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { runSeed } from '@corral/sim';
import { readOptions } from '../../harness/options.ts';
import { asset } from '../../harness/places.ts';
import { SeedWorker, share } from '../campaign/pool.ts';
import type { Violation } from '../campaign/tasks.ts';
import { MutantLab, describeMutant, mutantNames, patchOf, ruleOf } from './mutant.ts';

const values = readOptions(import.meta.url, {
  mutant: { type: 'string', multiple: true, default: mutantNames() },
  seeds: { type: 'string', default: '40000' },
  jobs: { type: 'string', default: `${availableParallelism()}` },
});

const lab = new MutantLab();
await share(values.mutant, Number(values.jobs), record).finally(() => lab.close());
writeTable();

async function record(name: string): Promise<void> {
  const { seed, mustBreak } = describeMutant(name);
  const worker = new SeedWorker(await lab.make(name));
  const found =
    (await hunt(worker, mustBreak, seed, seed + 1)) ?? (await hunt(worker, mustBreak, 1, Number(values.seeds) + 1));
  await worker.close();
  if (found === undefined) {
    process.exitCode = 1;
    return console.log(`${name}: NOT FOUND in ${values.seeds} seeds`);
  }
  const fields = `Seed: ${found.seed}\nRule: ${ruleOf(found.message)}\n`;
  writeFileSync(patchOf(name), readFileSync(patchOf(name), 'utf8').replace(/^Seed: .*\nRule: .*\n|^$/m, fields));
  console.log(`${name}: seed ${found.seed}, ${ruleOf(found.message)}`);
}

/** The first run that breaks `rule` (any, if it is empty) with the mutant, and none without it. */
async function hunt(worker: SeedWorker, rule: string, from: number, to: number): Promise<Violation | undefined> {
  const first = (await worker.run({ from, to, stopsAtFirst: true })).found.at(0);
  if (first === undefined) return undefined;
  const isWanted = rule === '' || ruleOf(first.message) === rule;
  return isWanted && runSeed(first.seed).verdict === 'pass' ? first : hunt(worker, rule, first.seed + 1, to);
}

function writeTable(): void {
  const page = asset('docs/simulation-mutants.md');
  const rows = mutantNames()
    .map(describeMutant)
    .sort((a, b) => a.area.localeCompare(b.area))
    .map(
      ({ name, area, meaning, seenIn, seed, rule }) =>
        `| \`${name}\` | ${[area, meaning, seenIn, seed, rule].join(' | ')} |\n`,
    );
  writeFileSync(
    page,
    readFileSync(page, 'utf8').replace(/(^\| `.*\n)+/m, () => rows.join('')),
  );
}
