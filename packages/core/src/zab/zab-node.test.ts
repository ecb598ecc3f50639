import type { SessionId } from '@corral/protocol';
import { expect, test } from 'vitest';
import { MemoryCluster } from '../testing/memory-cluster.ts';
import { started } from '../testing/started-cluster.ts';
import { FakePeer } from './testing/fake-peer.ts';

test('a server has no role before it is started, however long its host listens before', () => {
  const cluster = new MemoryCluster(3);
  cluster.start();
  const leader = cluster.elect();
  const late = [...cluster.nodes.values()].find((node) => node !== leader)!;
  late.stop();
  const take = late.now.bind(late);
  late.now = (input) => {
    if (input.kind !== 'start') take(input);
  };
  late.start();
  cluster.pass(5000);
  expect(late.zab.role).toBeUndefined();
  take({ kind: 'start' });
  cluster.pass(5000);
  expect([late.zab.state, late.halts]).toEqual(['following', []]);
});

test('a healthy ensemble keeps every role and connection, with writes and without', () => {
  const { cluster, leader } = started(3, 1);
  const roles = () => [...cluster.nodes.values()].map(({ zab }) => zab.role);
  const before = roles();
  const client = leader.connect();
  for (const pauseMs of [10, 3000, 10, 3000]) {
    client.setData('/', 'x');
    cluster.pass(pauseMs);
  }
  expect(roles().map((role, at) => role === before[at])).toEqual([true, true, true, true]);
});

test('a server turns read-only after two seconds without a leader, and back when it has one', () => {
  const cluster = new MemoryCluster(3);
  const node = cluster.node(1);
  node.ensemble = { readOnlyEnabled: true };
  node.start();
  cluster.pass(1999);
  expect(node.zab.isReadOnly).toBe(false);
  cluster.pass(1);
  expect(node.connect({ readOnly: true }).exists('/').err).toBe(0);
  cluster.start(2, 3);
  cluster.pass(5000);
  expect(node.connect().create('/a').err).toBe(0);
});

test('a leader that has resigned no longer advertises itself', () => {
  const { cluster, leader, others } = started();
  others[0].stop();
  leader.now({ kind: 'handOver', restMs: Infinity });
  cluster.pass(2000);
  const voter = new FakePeer(leader, 'election');
  voter.greet(99);
  voter.notify({ state: 'looking', leader: 99, zxid: leader.member.applied, round: 1, peerEpoch: 1 }, '');
  expect([leader.zab.state, voter.isClosed, voter.bytesReceived]).toEqual(['leaving', false, 0]);
});

test('a snapshot goes to a learner in pieces, and the tree is released when the learner is lost', () => {
  const cluster = new MemoryCluster(3);
  for (const node of cluster.nodes.values()) node.ensemble = { forceSnapshotSync: true };
  cluster.start();
  const leader = cluster.elect();
  const client = leader.connect();
  const late = cluster.node(1);
  late.stop();
  for (let i = 0; i < 2000; i++) client.create(`/n${i}`, { data: 'x'.repeat(2000) });
  const { tree } = leader.member.inspect().state;
  late.start();
  cluster.settleUntil(() => tree.guard !== undefined);
  late.stop();
  cluster.settle();
  expect(tree.guard).toBeUndefined();
});

test('a leader whose disk hangs steps down when it has no quorum without that disk', () => {
  const { cluster, leader, others } = started();
  const client = leader.connect();
  others[0].stop();
  leader.isDiskHeld = true;
  client.submit('setData', { path: '/', data: null, version: -1 });
  cluster.pass(3000);
  expect(leader.zab.isServing).toBe(false);
});

test('an answer to a ping counts once, however many packets its sessions need', () => {
  const { cluster, leader, others } = started(2);
  const client = leader.connect();
  const learner = others[0].member.pipeline.learning!;
  const { sessions } = leader.member.inspect().state;
  const many = Array.from({ length: 100_000 }, (_, i) => [BigInt(i + 1) as SessionId, 20_000] as const);
  for (const [id, timeoutMs] of many) sessions.add(id, timeoutMs);
  learner.takeTouched = () => many.splice(0);
  cluster.pass(200);
  others[0].isHeld = true;
  client.submit('sync', { path: '/' });
  expect(client.replies()).toEqual([]);
  others[0].isHeld = false;
  expect(client.replies()).toMatchObject([{ err: 0 }]);
});

test('a leader does not hand over to a voter without weight', () => {
  const cluster = new MemoryCluster(4);
  const config = { ...cluster.config, groups: new Map([[1, [1, 2, 3, 4]]]), weights: new Map([[1, 0]]) };
  for (const node of cluster.nodes.values()) node.ensemble = { config };
  cluster.start();
  cluster.elect();
  // Among equals, the follower that has been connected longest is chosen.
  for (const sid of [2, 3]) {
    cluster.node(sid).restart();
    cluster.pass(1000);
  }
  cluster.node(4).now({ kind: 'handOver', restMs: 2000 });
  expect(cluster.elect().sid).toBe(2);
});

test('every member serves a client whose last zxid is the start of an epoch, unless that epoch is a later one', () => {
  const cluster = new MemoryCluster(3, 1);
  for (const node of cluster.nodes.values()) node.replica = { localSessionsEnabled: true };
  cluster.start();
  const leader = cluster.elect();
  const epoch = BigInt(leader.zab.local.epochs.current);
  const isRefused = (lastZxidSeen: bigint) =>
    [...cluster.nodes.values()].map((node) => node.connect({ lastZxidSeen }).isClosed);
  expect(isRefused(epoch << 32n)).toEqual([false, false, false, false]);
  expect(isRefused((epoch << 32n) + 1n)).toEqual([true, true, true, true]);
  expect(isRefused((epoch + 1n) << 32n)).toEqual([true, true, true, true]);
});

test('a follower votes again at once when its candidate has moved to a later round', () => {
  const cluster = new MemoryCluster(5);
  for (const node of cluster.nodes.values()) node.mayBegin = true;
  cluster.cut(4, 5);
  cluster.start(1, 4, 5);
  const [follower, candidate] = [cluster.node(1), cluster.node(5)];
  cluster.pass(250);
  expect([follower.zab.state, candidate.zab.state]).toEqual(['following', 'looking']);
  candidate.zab.election.look(cluster.now);
  cluster.pass(100);
  expect(follower.zab.election.round).toBe(2);
});
