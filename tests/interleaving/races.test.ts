// Every race has its exact outcome when no event lands, in each of its variants.

import { afterAll, expect, test } from 'vitest';
import { isFull, seed as firstSeed, sized } from '../harness/tier.ts';
import { Explorer, replayCommand } from './campaign.ts';
import { scenarios } from './scenarios/all.ts';

const seeds = sized('RACE_SEEDS', { ci: 1, full: 1, long: 4 });
const explorer = new Explorer();
afterAll(() => explorer[Symbol.asyncDispose]());

/** Several scenarios may share a race. */
const byScript = new Map(
  Object.entries(scenarios).flatMap(([scenario, { races = {} }]) =>
    Object.entries(races).map(([race, script]) => [script, [scenario, race]] as const),
  ),
);

test.each([...byScript.values()])('%s: %s', async (scenario, race) => {
  // All mishaps of the interrupted calls cost more than all other races together.
  const isSample = !isFull && race.endsWith(' is interrupted');
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const { broken, trace } = await explorer.explore({ scenario, race, isSample, seed });
    expect(broken, replayCommand({ scenario, race, seed })).toBeUndefined();
    expect(trace.join('\n')).toContain(`RACE: ${race}`);
  }
});
