// The client and every recipe keep their contracts under seeded events, and a seed replays exactly.

import { availableParallelism } from 'node:os';
import * as recipes from '@corral/recipes';
import { afterAll, expect, test } from 'vitest';
import { isLong, seed as firstSeed, sized } from '../harness/tier.ts';
import { share } from '../simulation/campaign/pool.ts';
import { Explorer, replayCommand } from './campaign.ts';
import { scenarios } from './scenarios/all.ts';

const names = Object.keys(scenarios);
const seeds = sized('INTERLEAVING_SEEDS', { ci: 1, full: 8, long: 50 });
const explorers = Array.from({ length: isLong ? Math.min(8, availableParallelism()) : 1 }, () => new Explorer());
const [explorer] = explorers;
afterAll(() => Promise.all(explorers.map((each) => each[Symbol.asyncDispose]())));

test('every recipe has a scenario', () => {
  const others = ['setAsyncStorage', 'step'];
  const factories = Object.keys(recipes).filter((name) => /^[a-z]/.test(name) && !others.includes(name));
  expect(new Set(names.map((name) => name.split('.')[0]))).toEqual(new Set(['client', ...factories]));
});

test.each(names)('%s keeps its contract', async (scenario) => {
  const tasks = Array.from({ length: seeds }, (_, offset) => ({ scenario, seed: firstSeed + offset }));
  await share(tasks, explorers.length, async (task, at) => {
    const { broken } = await explorers[at].explore(task);
    // Soft, so that no explorer is still busy when the next test starts.
    expect.soft(broken, replayCommand(task)).toBeUndefined();
  });
});

test.each(['client.update', 'lease.contended', 'queue.order', 'lock.acquire'])(
  '%s keeps its contract from an aged start',
  async (scenario) => {
    for (let seed = firstSeed, isAged = false; !isAged; seed++) {
      expect(seed - firstSeed, 'seeds without an aged start').toBeLessThan(50);
      const { broken, trace } = await explorer.explore({ scenario, seed });
      expect(broken, replayCommand({ scenario, seed })).toBeUndefined();
      isAged = trace[0].includes('the servers start with');
    }
  },
);

test.each(isLong ? names : ['queue.process', 'lock.run'])(
  '%s replays in a new thread, await for await',
  async (scenario) => {
    await using fresh = new Explorer();
    const task = { scenario, seed: firstSeed };
    const other = await explorer.explore({ scenario, seed: firstSeed + 1 });
    const first = await explorer.explore(task);
    expect(await fresh.explore(task)).toEqual(first);
    expect(first.trace).not.toEqual(other.trace);
    expect(first.trace.join('\n')).toContain('EVENT');
  },
);
