import { expect, test } from 'vitest';
import { CollectionSchedule } from './garbage.ts';
import type { MemorySample } from './garbage.ts';

const first: MemorySample = { otherBytes: 80e6, releasedBytes: 0, isBusy: false };

test.each<[string, (second: number) => Partial<MemorySample>, number[]]>([
  ['an idle server that has not grown', () => ({}), [10, 12]],
  ['an idle server that has grown by live data', (at) => ({ otherBytes: at > 100 ? 300e6 : 80e6 }), [10, 12, 110, 112]],
  [
    'an idle server whose collection has freed memory',
    (at) => ({ otherBytes: at > 12 ? 90e6 : 300e6 }),
    [10, 12, 22, 24],
  ],
  ['a server that is busy for a minute', (at) => ({ otherBytes: 150e6, isBusy: at <= 60 }), [70, 72]],
  ['a server that is busy half of the time', (at) => ({ otherBytes: 150e6, isBusy: at % 2 === 1 }), [20, 24]],
  ['a busy server whose memory varies', (at) => ({ otherBytes: at % 100 < 50 ? 90e6 : 190e6, isBusy: true }), []],
  ['a busy server that has grown much', () => ({ otherBytes: 300e6, isBusy: true }), [10]],
  ['a busy server whose tree has released a chunk', () => ({ releasedBytes: 30e6, isBusy: true }), [1]],
])('the seconds at which %s collects', (_, change, expected) => {
  const schedule = new CollectionSchedule(first);
  const seconds = Array.from({ length: 600 }, (__, at) => at + 1);
  expect(seconds.filter((second) => schedule.isDue({ ...first, ...change(second) }))).toEqual(expected);
});
