// Seeds that together reach nearly every coverage point. A change to the core can change all runs; regenerate the list
// with `npm run sim -- --seeds 5000 --corpus`.

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { marks, reproduction, runSeed } from '@corral/sim';
import { usualSizes } from '../src/knobs/sizes.ts';

const { seeds } = JSON.parse(readFileSync(new URL('../corpus.json', import.meta.url), 'utf8')) as { seeds: number[] };

it('the corpus breaks no rule, and reaches most coverage points', () => {
  const met = new Set<string>();
  for (const seed of seeds) {
    const report = runSeed(seed);
    expect(report.verdict, `${report.message}\n${reproduction(seed)}`).toBe('pass');
    for (const mark of report.marks) met.add(mark);
  }
  expect(met.size, `not met: ${marks.filter((mark) => !met.has(mark)).join('; ')}`).toBeGreaterThan(0.8 * marks.length);
});

/** These seeds were found with the server's own sizes. */
const knobs = Object.keys(usualSizes)
  .map((name) => `${name}=0`)
  .join(',');

it.each([
  ['the disk budget delays an append under a short syncLimit', 47045371],
  ['a triggered write is pending when the clients become idle', 47059124],
  ['a delayed LEADERINFO extends initLimit', 47023515],
  ['a delayed snapshot fsync begins after the healing', 44010882],
  ['a leader holds a large proposal that it has not sent yet', 46004262],
  ['a leader that succeeds itself applies its history before its currentEpoch is durable', 226480355],
  ['an observer needs a snapshot after a handover', 226483757],
  ['a slow learner receives one transaction between each commit and the check of its lag', 86853067],
  ['an Apache leader truncates the only transaction of an epoch', 1200975],
])('no rule breaks when %s', (_, seed) => {
  expect(runSeed(seed, { knobs }).verdict, reproduction(seed, { knobs })).toBe('pass');
});

it.each([
  ['the next leader repeats an uncommitted setACL', 141113203, undefined],
  ['a member without leases wakes, and answers pings while their session expires', 1560290833, undefined],
  ['late timers delay an expiry', 1560405113, undefined],
  ['a follower begins to serve and follows a handover in one step', 1560407395, undefined],
  ['a leader has become writable, and only a learner has the first version of the members', 1560413864, undefined],
  ['a new ensemble serves without the aged data', 141108409, 'threads=2,visitors=3'],
])('no rule breaks when %s', (_, seed, knobs) => {
  expect(runSeed(seed, { knobs }).verdict, reproduction(seed, { knobs })).toBe('pass');
});
