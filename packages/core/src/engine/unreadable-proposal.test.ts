import type { Zxid } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { tickMs } from '../testing/memory-cluster.ts';
import type { ClusterNode, MemoryCluster } from '../testing/memory-cluster.ts';
import { textOf } from '../testing/test-client.ts';
import type { TestClient } from '../testing/test-client.ts';
import { Replacement } from '../zab/history.ts';
import { digests, started } from '../testing/started-cluster.ts';

const dataAt = (client: TestClient, path: string): string | null => textOf(client.getData(path).result.data ?? null);

/** Changes the type of the next proposal on its way to `node`; the bytes of a payload begin with a header of 32. */
function changeType(cluster: MemoryCluster, node: ClusterNode, zxid: Zxid, type: number): void {
  for (const { chunks } of cluster.ends.filter((end) => end.node === node)) {
    for (const bytes of chunks) {
      const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      for (let at = 0; at + 52 <= bytes.length; at++)
        if (view.getInt32(at) === 2 && view.getBigInt64(at + 4) === BigInt(zxid)) view.setInt32(at + 16 + 28, type);
    }
  }
}

describe('a transaction that a learner cannot read', () => {
  function misled() {
    const { cluster, leader, others } = started();
    const [follower, other] = others;
    const client = leader.connect();
    client.create('/before', { data: '1' });
    cluster.pass(tickMs);
    const applied = leader.member.applied;
    follower.isHeld = true;
    client.create('/unknown', { data: '2' });
    changeType(cluster, follower, (applied + 1) as Zxid, 77);
    follower.isHeld = false;
    cluster.settle();
    return { cluster, leader, follower, other, applied };
  }

  test('is not logged: the learner reports it, backs off, and requests a snapshot', () => {
    const { cluster, follower, applied } = misled();
    expect(follower.halts).toEqual([]);
    expect(follower.zab.local.history.last).toBe(applied);
    expect(follower.notes.filter(({ level }) => level === 'error').map(({ message }) => message)).toEqual([
      expect.stringMatching(/transaction 0x[0-9a-f]+ of type 77 .*upgrade this server/),
    ]);
    expect(follower.zab.state).toBe('leaving');
    cluster.pass(900);
    expect(follower.zab.state).toBe('leaving');
    cluster.pass(20 * tickMs);
    expect(follower.notes.some(({ fields }) => fields?.kind === 'SNAP')).toBe(true);
    expect(digests(cluster).size).toBe(1);
    follower.restart();
    cluster.pass(20 * tickMs);
    expect(digests(cluster).size).toBe(1);
    expect(dataAt(follower.connect(), '/unknown')).toBe('2');
  });

  test('does not keep a bare majority from serving', () => {
    const { cluster, leader, others } = started();
    const [follower, other] = others;
    const client = leader.connect();
    other.stop();
    follower.isHeld = true;
    client.submit('setData', { path: '/', data: Uint8Array.of(0x32), version: -1 });
    cluster.settle();
    changeType(cluster, follower, (leader.member.applied + 1) as Zxid, 77);
    follower.isHeld = false;
    cluster.pass(30 * tickMs);
    expect(follower.zab.role).toMatchObject({ phase: 'serving', sync: { kind: 'SNAP' } });
    expect(dataAt(follower.connect(), '/')).toBe('2');
  });

  test('is not held against that leader once the learner has served under another one', () => {
    const { cluster, leader, follower, other } = misled();
    expect(follower.zab.state).toBe('leaving');
    leader.stop();
    cluster.pass(60 * tickMs);
    leader.start();
    cluster.pass(20 * tickMs);
    expect([other, follower, leader].map(({ zab }) => zab.state)).toEqual(['leading', 'following', 'following']);
    other.stop();
    cluster.pass(3 * tickMs);
    expect(dataAt(follower.connect(), '/unknown')).toBe('2');
    expect(leader.zab.state).toBe('leading');
  });

  test('causes a growing backoff, up to 30 seconds', () => {
    const replacement = new Replacement();
    let now = 0;
    const waits = Array.from({ length: 8 }, () => replacement.ask((now += 1000)));
    expect(waits).toEqual([1000, 2000, 4000, 8000, 16_000, 30_000, 30_000, 30_000]);
    expect(replacement.ask(now + 20 * 60_000)).toBe(1000);
  });
});
