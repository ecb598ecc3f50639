import { expect, test } from 'vitest';
import { plainOptions } from '../testing/memory-replica.ts';
import { nextEntry, randomOf } from '../testing/random-history.ts';
import { RestoredState } from './restored-state.ts';
import { supersedes } from './supersedes.ts';

test.each([1, 2, 3, 4, 5])('a tree is superseded by each later one, and by no earlier one (seed %i)', (seed) => {
  const random = randomOf(seed);
  const [ahead, behind, early] = [0, 1, 2].map(() => RestoredState.fresh(plainOptions).tree);
  for (let step = 0; step < 300; step++) {
    const { header, txn } = nextEntry(ahead, random);
    ahead.apply(header, txn);
    ahead.lastZxid = header.zxid;
    expect([supersedes(ahead, behind), supersedes(ahead, early)]).toEqual([true, true]);
    if (ahead.digest.value !== behind.digest.value) expect(supersedes(behind, ahead), txn.kind).toBe(false);
    behind.apply(header, txn);
    if (step < 100) early.apply(header, txn);
  }
});
