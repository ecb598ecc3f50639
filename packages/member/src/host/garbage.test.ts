import { expect, test } from 'vitest';
import { CollectionSchedule } from './garbage.ts';
import type { MemorySample } from './garbage.ts';

const first: MemorySample = { otherBytes: 80e6, releasedBytes: 0, isBusy: false };

test.each<[string, (second: number) => Partial<MemorySample>, number[]]>([
  ['an idle server that has not grown', () => ({}), []],
  ['an idle server that has grown by live data', () => ({ otherBytes: 300e6 }), [10]],
  ['an idle server whose collection has freed memory', (at) => ({ otherBytes: at > 10 ? 90e6 : 300e6 }), [10, 20]],
  ['a server that is busy for a minute', (at) => ({ otherBytes: 300e6, isBusy: at <= 60 }), [70]],
  ['a server that is busy half of the time', (at) => ({ otherBytes: 300e6, isBusy: at % 2 === 1 }), [20]],
  ['a busy server whose tree has released a chunk', () => ({ releasedBytes: 30e6, isBusy: true }), [1]],
])('the seconds at which %s collects', (_, change, expected) => {
  const schedule = new CollectionSchedule(first);
  const seconds = Array.from({ length: 600 }, (__, at) => at + 1);
  expect(seconds.filter((second) => schedule.isDue({ ...first, ...change(second) }))).toEqual(expected);
});
