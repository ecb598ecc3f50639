import type { SessionId, Zxid } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { MemoryCluster, tickMs } from '../testing/memory-cluster.ts';
import type { ClusterNode } from '../testing/memory-cluster.ts';
import { open, textOf } from '../testing/test-client.ts';

function started(voters = 3, observers = 0): { cluster: MemoryCluster; leader: ClusterNode; others: ClusterNode[] } {
  const cluster = new MemoryCluster(voters, observers);
  cluster.start();
  const leader = cluster.elect();
  const client = leader.connect();
  client.create('/a', { data: '1' });
  cluster.pass(tickMs);
  return { cluster, leader, others: [...cluster.nodes.values()].filter((node) => node !== leader) };
}

/** Changes the tree without a transaction, like a bug or a memory fault. `by` -1 undoes it. */
function corrupt(node: ClusterNode, by: 1 | -1 = 1): void {
  const { tree } = node.member.pipeline.ctx.state;
  const at = tree.find('/a');
  const header = { clientId: 0n as SessionId, cxid: 0, zxid: tree.mzxid(at) as Zxid, time: tree.mtime(at) };
  tree.apply(header, { kind: 'setData', code: 5, path: '/a', data: tree.data(at), version: tree.version(at) + by });
}

const states = (cluster: MemoryCluster): Set<string> =>
  new Set(
    [...cluster.nodes.values()].map(
      ({ member }) => `${member.applied}:${member.zab.state !== 'looking'}:${member.pipeline.ctx.tree.digest.value}`,
    ),
  );

const errors = (node: ClusterNode): string[] =>
  node.notes.filter(({ level }) => level === 'error').map(({ message }) => message);
const mismatches = (node: ClusterNode): number => node.member.pipeline.ctx.stats.digestMismatches;

describe('a member whose tree differs from its leader', () => {
  test('is replaced at once if only the last transaction of a DIFF shows the difference', () => {
    const { cluster, leader, others } = started();
    const [odd] = others;
    const writer = leader.connect();
    corrupt(odd);
    odd.isHeld = true;
    writer.create('/b');
    odd.zab.leave('the test has cut it off');
    odd.isHeld = false;
    for (let ms = 0; ms < 4 * tickMs && mismatches(odd) === 0; ms += 10) cluster.pass(10);
    expect([mismatches(odd), states(cluster).size]).toEqual([3, 1]);
  });

  for (const [kind, observers, index] of [
    ['follower', 0, 0],
    ['observer', 1, 2],
  ] as const)
    test(`as a ${kind} is noticed at the next write, stops serving and is given the leader's tree`, () => {
      const { cluster, leader, others } = started(3, observers);
      const odd = others[index];
      const client = odd.connect();
      const received = client.link.arrived.length;
      const writer = leader.connect();
      corrupt(odd);
      writer.submit('create', { path: '/b', data: null, acl: open, flags: 0 });
      cluster.settleUntil(() => mismatches(odd) === 1);
      client.submit('exists', { path: '/a', watch: false });
      cluster.pass(1);
      expect([mismatches(odd), client.link.arrived.length - received]).toEqual([3, 0]);
      expect(errors(odd)).toEqual([expect.stringMatching(/^data differs from leader \d \(digest mismatch\)/)]);
      expect(client.link.isClosed).toBe(true);
      cluster.pass(20 * tickMs);
      expect(cluster.leader).toBe(leader);
      expect(states(cluster).size).toBe(1);
      expect(errors(leader)).toEqual([`learner ${odd.sid} reports a digest mismatch with this leader`]);
      expect(textOf(odd.connect().getData('/a').result.data ?? null)).toBe('1');
      leader.connect().create('/c');
      cluster.pass(tickMs);
      expect([mismatches(odd), states(cluster).size]).toEqual([3, 1]);
    });

  test('for one wrong digest keeps serving when the next one matches', () => {
    const { cluster, leader, others } = started();
    const writer = leader.connect();
    for (const other of others) {
      const client = other.connect();
      corrupt(other);
      writer.submit('create', { path: `/b${other.sid}`, data: null, acl: open, flags: 0 });
      cluster.settleUntil(() => mismatches(other) === 1);
      corrupt(other, -1);
      cluster.pass(10 * tickMs);
      expect([mismatches(other), other.zab.isServing, errors(other)]).toEqual([1, true, []]);
      expect(client.exists('/a').err).toBe(0);
    }
    expect(states(cluster).size).toBe(1);
  });

  test('counts as diverged if no further digest arrives in time', () => {
    const cluster = new MemoryCluster(3);
    for (const node of cluster.nodes.values()) node.ensemble = { syncLimitMs: 50 * tickMs };
    cluster.start();
    const leader = cluster.elect();
    const writer = leader.connect();
    writer.create('/a', { data: '1' });
    const [odd, other] = [...cluster.nodes.values()].filter((node) => node !== leader);
    corrupt(odd);
    writer.submit('create', { path: '/b', data: null, acl: open, flags: 0 });
    cluster.settleUntil(() => mismatches(odd) === 1);
    for (const node of [leader, other, odd]) node.isDiskHeld = true;
    cluster.pass(tickMs);
    expect(odd.zab.local.vote.isHeld).toBe(true);
    cluster.pass(6 * tickMs);
    expect(odd.zab.local.vote.reason).toBe('differs');
  });

  test('keeps its old files for diagnosis', () => {
    const { cluster, leader, others } = started();
    corrupt(others[0]);
    leader.connect().create('/b');
    cluster.pass(20 * tickMs);
    const kept = [...others[0].files.content.keys()].filter((name) => name.includes('/differing-'));
    expect(kept.some((name) => name.includes('/log.'))).toBe(true);
  });

  test('may not vote until it gets a snapshot', () => {
    const { cluster, leader, others } = started();
    const [odd, good] = others;
    const client = leader.connect();
    corrupt(odd);
    // The leader stops just as the mismatch is found. The diverged member gets no snapshot, and must not lead.
    client.submit('create', { path: '/b', data: null, acl: open, flags: 0 });
    cluster.settleUntil(() => !odd.zab.local.vote.isHeld);
    leader.stop();
    good.stop();
    cluster.pass(20 * tickMs);
    expect([odd.zab.state, odd.zab.local.vote.reason]).toEqual(['looking', 'differs']);
    good.restart();
    cluster.pass(40 * tickMs);
    expect(cluster.leader).toBe(undefined);
    leader.restart();
    cluster.pass(40 * tickMs);
    expect(cluster.leader).not.toBe(odd);
    expect(states(cluster).size).toBe(1);
  });

  test('as the leader gives up its tree and its vote when a quorum reports the mismatch', () => {
    const { cluster, leader, others } = started();
    const client = leader.connect();
    for (const other of others) corrupt(other);
    client.submit('create', { path: '/b', data: null, acl: open, flags: 0 });
    cluster.pass(40 * tickMs);
    expect(errors(leader)).toContainEqual(expect.stringMatching(/^data differs from a quorum of voters/));
    const { tree } = cluster.leader!.member.pipeline.ctx;
    expect(others).toContain(cluster.leader);
    expect(tree.version(tree.find('/a'))).toBe(1);
    expect(states(cluster).size).toBe(1);
    expect([...leader.files.content.keys()].some((name) => name.includes('/differing-'))).toBe(true);
  });

  test('steps down when its tree does not match a digest that it proposed, and gets the tree of the next leader', () => {
    const { cluster, leader } = started();
    corrupt(leader);
    leader.connect().submit('setData', { path: '/a', data: null, version: -1 });
    cluster.pass(40 * tickMs);
    expect(errors(leader)[0]).toMatch(/^the digest in a proposal does not match the tree/);
    const next = cluster.elect();
    next.connect().create('/c');
    cluster.pass(40 * tickMs);
    expect(states(cluster).size).toBe(1);
  });

  test('again soon after a resync keeps serving, and logs it', () => {
    const { cluster, leader, others } = started();
    const [odd] = others;
    corrupt(odd);
    leader.connect().create('/b');
    cluster.pass(20 * tickMs);
    corrupt(odd);
    leader.connect().create('/c');
    leader.connect().create('/d');
    cluster.pass(tickMs);
    expect(odd.zab.isServing).toBe(true);
    expect(mismatches(odd)).toBeGreaterThan(1);
    expect(errors(odd).filter((message) => /^data differs from leader \d again/.test(message))).toHaveLength(1);
  });
});
