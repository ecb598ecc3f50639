// Random runs of the simulator, with fresh seeds in the soak. `npm run sim` runs the same at any size.

import { availableParallelism } from 'node:os';
import { afterAll, expect, test } from 'vitest';
import { isFull, isLong, seed, sized } from '../../harness/tier.ts';
import { Coverage } from './coverage.ts';
import { SeedWorker, ranges, share } from './pool.ts';
import type { SeedTask } from './tasks.ts';

const workers = Array.from({ length: isLong ? availableParallelism() : 1 }, () => new SeedWorker());
afterAll(() => Promise.all(workers.map((worker) => worker.close())));

async function campaign(from: number, count: number, options: Partial<SeedTask>, coverage?: Coverage): Promise<void> {
  console.log(`simulator seeds ${from} to ${from + count - 1}`);
  await share(ranges(from, count, 50, options), workers.length, async (task, at) => {
    const tally = await workers[at].run(task);
    expect.soft(tally.found.map(({ again, message }) => `${again}: ${message}`)).toEqual([]);
    expect(tally.runs).toBeGreaterThanOrEqual(task.to - task.from);
    coverage?.add(tally);
  });
}

test(`random runs break no rule${isLong ? ', and reach every coverage point' : ''}`, async () => {
  const coverage = new Coverage();
  let runs = sized('SEEDS', { ci: 50, full: 2000, long: 6000 });
  await campaign(seed, runs, {}, coverage);
  // With fixed seeds, those of packages/sim/corpus.json check the coverage.
  if (!isLong) return;
  // Fresh seeds can miss the rarest points by chance.
  for (; coverage.missed.length > 0 && runs < 30_000; runs += 500) await campaign(seed + runs, 500, {}, coverage);
  expect(coverage.missed).toEqual([]);
});

test('runs with client threads break no rule', async () => {
  await campaign(seed, sized('THREAD_SEEDS', { ci: 10, full: 200, long: 400 }), { knobs: 'threads=2,visitors=3' });
});

test.runIf(isFull)('a power loss after any disk operation breaks no rule', async () => {
  await campaign(seed, sized('POWER_LOSS_SEEDS', { ci: 0, full: 4 }), { kind: 'points' });
});
