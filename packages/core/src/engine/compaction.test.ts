import { expect, test } from 'vitest';
import { MemoryCluster } from '../testing/memory-cluster.ts';

test('idle members compact their trees, in every role', () => {
  const cluster = new MemoryCluster(3);
  for (const node of cluster.nodes.values()) node.mayBegin = true;
  cluster.start();
  const client = cluster.elect().connect();
  for (let i = 0; i < 60; i++) client.create(`/${i}`, { data: 'x'.repeat(100_000) });
  for (let i = 0; i < 60; i += 2) client.delete(`/${i}`);
  const unused = (): number[] =>
    [...cluster.nodes.values()].map(({ member }) => member.inspect().tree.memory.unusedBytes);
  expect(Math.min(...unused())).toBeGreaterThan(2_500_000);
  cluster.pass(4000);
  expect(Math.max(...unused())).toBeLessThan(500_000);
});
