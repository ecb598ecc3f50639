import { expect, test } from 'vitest';
import { paired } from './pairs.ts';
import type { LoadResult } from '../../generator/run.ts';

const runs = (rates: readonly number[]): LoadResult[] =>
  rates.map((ops) => ({ ops, seconds: 1, serverCpuSeconds: 1, p99Ms: 1 }) as LoadResult);
/** A machine whose speed drifts by far more than the builds differ. */
const before = [100, 300, 200, 50, 400];

test.each([
  [[1.16, 1.2, 0.9, 1.16, 1], 'slower'],
  [[0.8, 0.85, 1.1, 0.8, 0.8], 'faster'],
  [[1.14, 1.14, 1.7, 1.14, 1.1], 'no clear difference'],
  [[0.9, 0.9, 0.9, 0.9, 0.9], 'no clear difference'],
  [[0.5, 0.5, 0.5, 0.5], 'too few pairs'],
])('CPU ratios of %j are: %s', (ratios, verdict) => {
  const now = ratios.map((ratio, round) => before[round] / ratio);
  expect(paired(runs(now), runs(before)).verdict).toBe(verdict);
});

test('a build with twice the throughput for the same CPU time has half the cost', () => {
  const { throughput, cpuPerOp } = paired(runs([200, 600]), runs([100, 300]));
  expect([throughput?.median, cpuPerOp?.median]).toEqual([2, 0.5]);
});
