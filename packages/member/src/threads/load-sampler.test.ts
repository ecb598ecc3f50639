import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { LoadSampler, unitsOf } from './load-sampler.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Offers a second of operations, and returns the samples. */
function second(sampler: LoadSampler, count: number, bytesOf = (_: number) => 0) {
  const samples: { at: number; weight: number }[] = [];
  for (let at = 0; at < count; at++) {
    const weight = sampler.weigh(unitsOf(bytesOf(at)));
    if (weight > 0) samples.push({ at, weight });
  }
  vi.advanceTimersByTime(1000);
  return samples;
}
const sum = (samples: { weight: number }[]) => samples.reduce((total, { weight }) => total + weight, 0);

it('bounds the samples of a flood, then counts a quiet server exactly and stops its timer', () => {
  const sampler = new LoadSampler();
  expect(second(sampler, 1e6).length).toBeLessThan(1700);
  expect(second(sampler, 1e6).length).toBeLessThan(200);
  vi.advanceTimersByTime(1000);
  expect(second(sampler, 150).map(({ weight }) => weight)).toEqual(Array(150).fill(1));
  expect(vi.getTimerCount()).toBe(0);
});

it.each([2, 3, 4, 5])('does not alias with a load of period %i', (period) => {
  const sampler = new LoadSampler();
  const samples = Array.from({ length: 300 }, () => second(sampler, 4000)).flat();
  for (let phase = 0; phase < period; phase++)
    expect(Math.abs(sum(samples.filter(({ at }) => at % period === phase)) / (1.2e6 / period) - 1)).toBeLessThan(0.1);
});

it('finds one large operation among many small ones', () => {
  const samples = second(new LoadSampler(), 3000, (at) => (at === 2999 ? 1e6 : 0));
  expect(samples.at(-1)).toEqual({ at: 2999, weight: 1 });
});
