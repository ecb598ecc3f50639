import { expect, test } from 'vitest';
import { MemoryCluster } from '../../testing/memory-cluster.ts';

/** Server 1 has just elected server 2, whose quorum port refuses connections. */
function refused() {
  const cluster = new MemoryCluster(3);
  for (const node of cluster.nodes.values())
    node.ensemble = { electionFinalizeMs: 200, tickMs: 2000, initLimitMs: 20_000, syncLimitMs: 10_000 };
  cluster.start();
  const old = cluster.elect();
  cluster.blocked.add(2);
  old.stop();
  const { zab } = cluster.node(1);
  cluster.settleUntil(() => zab.leaderSid === 2);
  return { cluster, zab, role: zab.role };
}

test.each([450, 599, 1350])('a follower joins a leader that opens its port after %i ms', (lateMs) => {
  const { cluster, zab, role } = refused();
  cluster.pass(lateMs);
  cluster.blocked.clear();
  cluster.pass(100);
  expect([zab.role === role, zab.isServing]).toEqual([true, true]);
});

test('a follower gives up on a port that stays closed', () => {
  const { cluster, zab, role } = refused();
  cluster.pass(1600);
  expect(zab.role === role).toBe(false);
});

test('a follower waits for a stopped leader only as long as an Apache follower', () => {
  const { cluster, zab, role } = refused();
  cluster.node(2).stop();
  cluster.pass(599);
  expect(zab.role === role).toBe(true);
  cluster.pass(1);
  expect(zab.role === role).toBe(false);
});
