import { expect, test } from 'vitest';
import { CollectionSchedule } from './garbage.ts';
import type { MemorySample } from './garbage.ts';

const first: MemorySample = { now: 0, otherBytes: 80e6, heapBytes: 20e6, releasedBytes: 0, utilization: 0 };

test.each<[string, Partial<MemorySample>, number[]]>([
  ['an idle server that has not grown', {}, []],
  ['a quiet server that has grown', { otherBytes: 120e6 }, [10, 20, 30]],
  ['a quiet server with a large heap', { otherBytes: 300e6, heapBytes: 150e6 }, [30]],
  ['a busy server', { otherBytes: 300e6, utilization: 0.9 }, []],
  ['a busy server whose tree has released a chunk', { releasedBytes: 30e6, utilization: 0.9 }, [1]],
])('the seconds at which %s collects', (_, change, expected) => {
  const schedule = new CollectionSchedule(first);
  const seconds = Array.from({ length: 30 }, (__, at) => at + 1);
  expect(seconds.filter((second) => schedule.isDue({ ...first, ...change, now: 1000 * second }))).toEqual(expected);
});
