// Three voters start from every combination of disk states, with a power loss after each disk operation. To log the runs
// of one start: VERBOSE=1 TIER=full LONG=1 npm test -- tests/simulation/starts -t 'its name'.

import { allStarts, runStart } from '@corral/sim';
import { expect, test } from 'vitest';
import { isFull, seed, sized } from '../../harness/tier.ts';

const sample = new Set(['late intact, behind, olderCopy', 'late tail, intact, behind', 'empty, empty, empty']);
const stride = sized('CRASH_STRIDE', { ci: 40, full: 5, long: 1 });
const starts = allStarts().map(
  (start) => [`${start.isFirstLate ? 'late ' : ''}${start.disks.join(', ')}`, start] as const,
);

test.each(starts.filter(([name]) => isFull || sample.has(name)))('%s: no acknowledged write is lost', (_, start) => {
  const runs = [...runStart(start, seed, stride, process.env.VERBOSE ? console.log : undefined)];
  expect(
    runs.filter((violation) => violation !== undefined),
    `SEED=${seed}`,
  ).toEqual([]);
});
