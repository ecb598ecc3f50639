import { expect, it } from 'vitest';
import { SequenceUsage } from './sequence-usage.ts';

it('finds the highest counter of a large tree, reports an overflow as full, and forgets a deleted node', async () => {
  const counters = new Int32Array(120_000);
  const deleted = new Set<number>();
  const tree = {
    indexEnd: counters.length,
    isLive: (node: number) => !deleted.has(node),
    cversion: (node: number) => counters[node],
  };
  const usage = new SequenceUsage();
  counters[7] = 2 ** 30;
  expect(usage.percent(tree)).toBe(50);
  counters[119_999] = -5;
  await expect.poll(() => usage.percent(tree), { timeout: 30_000 }).toBe(100);
  deleted.add(119_999);
  await expect.poll(() => usage.percent(tree), { timeout: 30_000 }).toBe(50);
});
