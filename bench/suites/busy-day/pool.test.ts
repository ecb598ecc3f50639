import { expect, test } from 'vitest';
import { lacksWindows, quietest } from './pool.ts';

const windowOf = (stealCores, wait = 1) => ({ result: { stealCores }, waits: Array(10).fill(wait) });

test.each([
  { steal: [0, 0, 0], lacks: true },
  { steal: [0, 0, 0, 0.05], lacks: false },
  { steal: [0, 0, 0, 0.1], lacks: true },
  { steal: [0, 0, 0, 0.1, 0], lacks: false },
  { steal: [1, 1, 1, 1, 1], lacks: true },
  { steal: [1, 1, 1, 1, 1, 1], lacks: false },
])('with the steal $steal, more windows are needed: $lacks', ({ steal, lacks }) => {
  const windows = steal.map((cores) => windowOf(cores));
  expect(lacksWindows(windows, 40)).toBe(lacks);
});

test('a slow window counts if it was quiet, and a fast one does not if it was disturbed', () => {
  const [fast, slow, usual] = [windowOf(0.3, 0.1), windowOf(0, 500), windowOf(0.1)];
  expect(quietest([fast, usual, slow], 15)).toEqual([slow, usual]);
});
