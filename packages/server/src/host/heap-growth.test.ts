import { expect, test } from 'vitest';
import { growthFlags } from './heap-growth.ts';

test.each([
  [30, 16, '', '--heap-growing-percent=200 --semi-space-growth-factor=2'],
  [30, 32, '--max-old-space-size=4096', '--heap-growing-percent=200 --semi-space-growth-factor=1'],
  [500, 64, '', '--heap-growing-percent=0 --semi-space-growth-factor=1'],
  [30, 32, '--max-semi-space-size=64', '--heap-growing-percent=200'],
  [30, 32, '--max_semi_space_size=64', '--heap-growing-percent=200'],
])('a heap of %i MiB with a young generation of %i MiB and the options "%s"', (used, young, options, flags) => {
  expect(growthFlags({ usedBytes: used << 20, limitBytes: 2 ** 32, youngBytes: young << 20 }, options)).toBe(flags);
});
