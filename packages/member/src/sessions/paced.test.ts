import { expect, it, onTestFinished, vi } from 'vitest';
import { paced } from './paced.ts';

it('runs a burst at once, then once in each interval, and last after the last request', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const times: number[] = [];
  const ask = paced(1000, () => times.push(performance.now()));
  for (let asked = 0; asked < 250; asked++) {
    ask();
    vi.advanceTimersByTime(10);
  }
  vi.advanceTimersByTime(60_000);
  expect(times).toEqual([...Array.from({ length: 20 }, (_, at) => 10 * at), 1000, 2000, 3000]);
  ask();
  vi.advanceTimersByTime(0);
  expect(times).toHaveLength(24);
});
