import { encodeText } from '@corral/protocol';
import { expect, test } from 'vitest';
import { MemoryCluster } from '../testing/memory-cluster.ts';

function restart(cluster: MemoryCluster, life: string, ...sids: number[]): void {
  for (const node of cluster.nodes.values()) {
    node.stop();
    node.replica = { passwords: { mode: 'keyed', newKey: `${life}${node.sid}`.repeat(32), mac: encodeText } };
  }
  cluster.start(...sids);
  cluster.elect();
}

test('the roster is complete once every member has joined, and stays so while one is down', () => {
  const cluster = new MemoryCluster(2, 1);
  const isComplete = [
    [1, 2],
    [1, 2, 3],
    [1, 2],
  ].map((sids) => {
    restart(cluster, 'a', ...sids);
    return cluster.node(1).zab.roster.isAllCorral;
  });
  expect(isComplete).toEqual([false, true, true]);
});

test('a leader whose key is damaged takes that of its learners', () => {
  const cluster = new MemoryCluster(3);
  restart(cluster, 'a');
  const leader = cluster.elect();
  const { text } = leader.zab.roster;
  expect(text).toMatch(/^a3a3/);
  leader.files.writeDurably('/data/roster', encodeText(text.replace('a', 'f')));
  restart(cluster, 'b');
  expect(cluster.elect()).toBe(leader);
  for (const { zab } of cluster.nodes.values()) expect(zab.roster.text).toBe(text);
});
