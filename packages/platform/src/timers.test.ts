import { expect, it, vi } from 'vitest';
import { startPurging } from '@corral/storage';
import { timerMs } from './timers.ts';

it('a timer is never longer than Node can wait, and never shorter than asked for otherwise', () => {
  expect([-5, 0, 0.2, 1000, 2 ** 31, Infinity].map(timerMs)).toEqual([0, 0, 1, 1000, 2 ** 31 - 1, 2 ** 31 - 1]);
});

it('autopurge does not spin with an interval of several months', () => {
  const set = vi.spyOn(globalThis, 'setInterval');
  startPurging(2000, () => undefined)();
  expect(set.mock.calls.at(-1)![1]).toBe(2 ** 31 - 1);
  set.mockRestore();
});
