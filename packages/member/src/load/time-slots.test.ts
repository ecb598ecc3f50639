import { expect, it } from 'vitest';
import { TimeSlots } from './time-slots.ts';

it.each([2 ** 31, 2 ** 32])('recent slots are found when the clock passes %i seconds', (seconds) => {
  const slots = new TimeSlots<number[]>(3000, 1000, () => []);
  for (const offset of [-1, 0, 1]) slots.at((seconds + offset) * 1000).push(offset);
  expect(new Set(slots.since((seconds - 1) * 1000).flat())).toEqual(new Set([-1, 0, 1]));
});
