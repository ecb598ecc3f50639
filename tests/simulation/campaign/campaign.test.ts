// Random runs of the simulator with fresh seeds. `npm run sim` runs the same at any size.

import { afterAll, expect, test } from 'vitest';
import { isFull, seed, sized } from '../../harness/tier.ts';
import { Coverage } from './coverage.ts';
import { SeedWorker } from './pool.ts';
import type { SeedTask, Tally } from './tasks.ts';

const worker = new SeedWorker();
afterAll(() => worker.close());

async function campaign(from: number, count: number, options?: Partial<SeedTask>): Promise<Tally> {
  console.log(`simulator seeds ${from} to ${from + count - 1}`);
  const tally = await worker.run({ from, to: from + count, ...options });
  expect(tally.found.map(({ again, message }) => `${again}: ${message}`)).toEqual([]);
  expect(tally.runs).toBeGreaterThanOrEqual(count);
  return tally;
}

test(`random runs break no rule${isFull ? ', and reach every coverage point' : ''}`, async () => {
  const coverage = new Coverage();
  let runs = sized('SEEDS', { ci: 200, full: 6000 });
  coverage.add(await campaign(seed, runs));
  // In the other tiers, the seeds of packages/sim/corpus.json check the coverage.
  if (!isFull) return;
  // Fresh seeds can miss the rarest points by chance.
  for (; coverage.missed.length > 0 && runs < 30_000; runs += 500) coverage.add(await campaign(seed + runs, 500));
  expect(coverage.missed).toEqual([]);
});

test('runs with client threads break no rule', async () => {
  await campaign(seed, sized('THREAD_SEEDS', { ci: 40, full: 400 }), { knobs: 'threads=2,visitors=3' });
});

test('a power loss after any disk operation breaks no rule', async () => {
  await campaign(seed, sized('POWER_LOSS_SEEDS', { ci: 1, full: 4 }), { kind: 'points' });
});
