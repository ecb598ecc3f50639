// A leader holds one bounded total for all its learners, and only those that cause a shortage pay for it.

import { opcodes } from '@corral/protocol';
import { describe, expect, test, vi } from 'vitest';
import { defaultThresholds } from '../base/thresholds.ts';
import { MemoryCluster, tickMs } from '../testing/memory-cluster.ts';
import type { ClusterNode } from '../testing/memory-cluster.ts';
import { multiBody } from '../testing/multi.ts';
import { trickle } from '../testing/slow-link.ts';
import { digests } from '../testing/started-cluster.ts';
import type { Leader } from '../zab/leading/leader.ts';

const queueBytes = 16_000;
const valueBytes = 2000;
const budget = 200_000;
const chunk = 2000;
const thresholds = { ...defaultThresholds, segmentBytes: 4096, snapshotChunkBytes: chunk, snapshotBacklogMax: chunk };

function started({ voters = 3, observers = 8, nodes = 1, withTreeBytesMax = Infinity, totalBytesMax = Infinity } = {}) {
  const cluster = new MemoryCluster(voters, observers);
  const all = [...cluster.nodes.values()];
  for (const node of all) {
    node.ensemble = {
      commitLogBytes: queueBytes,
      learnerMemory: { bytesMax: budget, withTreeBytesMax, totalBytesMax },
      thresholds: { ...thresholds, diffBacklogMax: chunk },
    };
    node.replica = { inFlightBytesMax: queueBytes, thresholds, minSessionTimeoutMs: 1e6, maxSessionTimeoutMs: 1e6 };
  }
  const remote = all.slice(voters);
  cluster.start(...all.slice(0, voters).map(({ sid }) => sid));
  const leader = cluster.elect();
  const writer = leader.connect({ timeoutMs: 1e6 });
  for (let i = 0; i < nodes; i++) writer.create(`/n${i}`, { data: 'x'.repeat(valueBytes) });
  const role = leader.zab.role as Leader;
  const learners = () => [...role.learners.values()].filter(({ isGone }) => !isGone);
  let next = 0;
  const world = {
    cluster,
    leader,
    writer,
    remote,
    learners,
    followers: all.slice(0, voters).filter((node) => node !== leader),
    peak: 0,
    /** Updates nodes from the last to the first, so that a SNAP must copy them. */
    write(count: number) {
      for (let i = 0; i < count; i++) {
        expect(writer.setData(`/n${nodes - 1 - (next++ % nodes)}`, 'y'.repeat(valueBytes)).err).toBe(0);
        world.peak = Math.max(world.peak, role.budget.heldBytes());
      }
    },
    /** Lets each of the slow members read `bytes` in a quarter of a tick. */
    round(slow: ClusterNode[], bytes: number, writes = 0) {
      for (let left = bytes; left > 0; left -= chunk / 2) {
        for (const node of slow) trickle(node, Math.min(left, chunk / 2));
        cluster.settle();
      }
      world.write(writes);
      cluster.pass(tickMs / 4);
    },
    /** Starts members behind slow links, and waits until each has asked for its synchronization. */
    join(slow: ClusterNode[]) {
      const hasAsked = ({ sid }: ClusterNode) =>
        learners().some((one) => one.sid === sid && one.software !== 'unknown');
      for (const node of slow) node.start();
      for (let i = 0; i < 100 && !slow.every(hasAsked); i++) world.round(slow, 500);
      expect(slow.every(hasAsked)).toBe(true);
    },
    serve(members: ClusterNode[]) {
      for (const node of members) node.start();
      cluster.pass(5 * tickMs);
      expect(members.every(({ member }) => member.isServing)).toBe(true);
    },
    /** The ids of the learners that the leader has dropped for its budget. */
    yielded: () =>
      leader.notes
        .filter(({ fields }) => String(fields?.reason).includes('for all learners'))
        .map(({ fields }) => fields!.sid),
    snaps: () => learners().filter(({ snapshot }) => snapshot !== undefined),
    expectRecovery() {
      for (const node of all) node.isHeld = false;
      cluster.pass(60 * tickMs);
      for (const node of all) expect([node.halts, node.member.isServing]).toEqual([[], true]);
      expect([digests(cluster).size, leader.zab.role === role, role.budget.heldBytes()]).toEqual([1, true, 0]);
    },
  };
  return world;
}

// Where a test needs a long backlog, the tree is larger than the lag, or a SNAP would be shorter.
describe('learners that lag', () => {
  test.each([1, 8])('keep their clients through a burst of nearly the whole budget: %i observers', (observers) => {
    const world = started({ observers, nodes: 100 });
    const { remote, leader } = world;
    world.serve(remote);
    const clients = remote.map((node) => node.connect({ timeoutMs: 1e6 }));
    for (let i = 0; i < 7; i++) world.round(remote, 500, 10);
    expect(world.peak).toBeGreaterThan(4 * queueBytes);
    for (const { link } of world.learners()) expect(link.backlog).toBeLessThan(queueBytes);
    for (let i = 0; i < 30; i++) world.round(remote, 8000);
    expect(remote.map(({ member }) => member.applied)).toEqual(remote.map(() => leader.member.applied));
    expect([world.yielded(), clients.some(({ isClosed }) => isClosed)]).toEqual([[], false]);
    world.expectRecovery();
  });

  test.each(['follower', 'observer'])('get the answer to a sync after the writes before it: %s', (kind) => {
    const world = started({ observers: 1, nodes: 100 });
    world.serve(world.remote);
    const slow = kind === 'follower' ? world.followers[0] : world.remote[0];
    const client = slow.connect({ timeoutMs: 1e6 });
    world.round([slow], 100, 40);
    const written = world.leader.member.applied;
    client.submit('sync', { path: '/' });
    world.round([slow], 100, 40);
    for (let i = 0; i < 200 && client.replies().length === 0; i++) world.round([slow], 8000);
    expect(slow.member.applied).toBeGreaterThanOrEqual(written);
    expect(slow.member.applied).toBeLessThan(world.leader.member.applied);
    world.expectRecovery();
  });

  test('are dropped at the budget, and those that keep up are not', () => {
    const world = started({ nodes: 150 });
    world.serve(world.remote);
    const [, ...slow] = world.remote;
    for (let i = 0; i < 12; i++) world.round(slow, 100, 10);
    expect(world.yielded().sort()).toEqual(slow.map(({ sid }) => sid).sort());
    expect(world.peak).toBeLessThanOrEqual(budget);
    world.expectRecovery();
  });

  test('yield as observers before a voter that lags more', () => {
    const world = started({ observers: 1, nodes: 100 });
    world.serve(world.remote);
    const [voter, observer] = [world.followers[0], world.remote[0]];
    world.round([voter], 100, 30);
    for (let i = 0; i < 5; i++) world.round([voter, observer], 100, 10);
    expect(world.yielded()).toEqual([observer.sid]);
    for (let i = 0; i < 3; i++) world.round([voter], 100, 10);
    expect(world.yielded()).toEqual([observer.sid, voter.sid]);
    world.expectRecovery();
  });

  test.each([
    [100, 40],
    [16, 27],
  ])(
    'may catch up as voters on the tree that they joined, even if it shrinks: %i nodes, %i writes',
    (nodes, writes) => {
      const world = started({ observers: 0, nodes });
      const [voter] = world.followers;
      voter.stop();
      world.cluster.pass(tickMs);
      voter.start();
      const joined = () => world.learners().find(({ sid, hasHistory }) => sid === voter.sid && hasHistory);
      for (let i = 0; i < 2000 && joined() === undefined; i++) world.cluster.pass(10);
      const learner = joined()!;
      voter.isHeld = true;
      world.write(writes);
      for (let i = 1; i < nodes; i++) world.writer.delete(`/n${i}`);
      expect(learner.isGone).toBe(false);
      world.expectRecovery();
    },
  );

  test('are dropped as soon as they are further behind than a SNAP is long', () => {
    const world = started({ observers: 1 });
    world.serve(world.remote);
    const slow = [world.followers[0], world.remote[0]];
    const connected = () => world.learners().map(({ connection }) => connection);
    const before = connected();
    world.round(slow, 100, 15);
    expect(connected()).toEqual(before);
    world.round(slow, 100, 15);
    const kept = world.learners().filter(({ connection }) => before.includes(connection));
    expect(kept.map(({ sid }) => sid)).toEqual([world.followers[1].sid]);
    world.expectRecovery();
  });

  test.each([8, 16, 40])('may lag as voters by the larger of a SNAP and twice the commit log: %i nodes', (nodes) => {
    const world = started({ observers: 0, nodes });
    const [voter] = world.followers;
    const learner = world.learners().find(({ sid }) => sid === voter.sid)!;
    const limit = Math.max(2 * queueBytes, world.leader.member.treeBytes);
    world.cluster.pass(tickMs);
    voter.isHeld = true;
    world.write(Math.floor((0.9 * limit) / valueBytes));
    expect(learner.isGone).toBe(false);
    // The socket's window is not part of the lag.
    world.write(Math.ceil((0.1 * limit + queueBytes / 2) / valueBytes));
    expect(learner.isGone).toBe(true);
    world.expectRecovery();
  });

  test('have less room beside a tree above its default limit', () => {
    const world = started({ observers: 1, nodes: 150, withTreeBytesMax: 400_000 });
    world.serve(world.remote);
    world.round(world.remote, 100, 50);
    expect(world.yielded()).toEqual([world.remote[0].sid]);
  });

  test('have less room while the clients hold much beside a large tree', () => {
    const world = started({ observers: 1, nodes: 150, totalBytesMax: 350_000 + budget });
    world.serve(world.remote);
    world.round(world.remote, 100, 50);
    expect(world.yielded()).toEqual([]);
    for (let i = 0; i < 150; i++) world.writer.call('exists', { path: `/${i}`.padEnd(1000, 'w'), watch: true });
    world.round(world.remote, 100);
    expect(world.yielded()).toEqual([world.remote[0].sid]);
  });

  test('by only the last commits keep their clients through a handover', () => {
    const world = started();
    const { cluster, leader, followers, writer } = world;
    leader.ensemble.learnerMemory.bytesMax = 80_000;
    world.serve(world.remote);
    const clients = world.remote.map((node) => node.connect({ timeoutMs: 1e6 }));
    for (const node of followers) node.isHeld = true;
    for (let i = 0; i < 3; i++)
      writer.submit('setData', { path: '/n0', data: new Uint8Array(valueBytes), version: -1 });
    cluster.settle();
    leader.now({ kind: 'handOver', restMs: 10 * tickMs });
    cluster.settle();
    for (const node of followers) node.isHeld = false;
    cluster.pass(10 * tickMs);
    expect([cluster.leader === leader, clients.filter(({ isClosed }) => isClosed)]).toEqual([false, []]);
  });

  test('are kept if the quorum needs them', () => {
    const world = started({ observers: 0, nodes: 150 });
    const [slow, other] = world.followers;
    world.round([slow], 100, 80);
    other.stop();
    world.leader.ensemble.learnerMemory.bytesMax = 0;
    world.round([slow], 100);
    expect([world.yielded(), world.learners().map(({ sid }) => sid)]).toEqual([[], [slow.sid]]);
    slow.isHeld = false;
    other.start();
    world.expectRecovery();
  });
});

describe('learners that need a SNAP', () => {
  test('all get it at once from a quiet leader, whatever the size of the tree', () => {
    const world = started({ nodes: 150 });
    world.join(world.remote);
    expect(world.snaps()).toHaveLength(8);
    world.expectRecovery();
  });

  test('take turns under writes, and each joins while they go on', () => {
    const world = started({ observers: 4, nodes: 150 });
    const { remote, leader } = world;
    world.join(remote);
    const isDone = () => remote.every(({ member }) => member.isServing);
    // The observers that are sent a snapshot share one link, which is fast enough for one of them.
    for (let i = 0; i < 1000 && !isDone(); i++) {
      const joining = remote.filter(({ member }) => !member.isServing);
      for (const node of remote) node.isHeld = false;
      world.round(joining, Math.floor(8000 / Math.max(1, world.snaps().length)), 1);
    }
    expect(isDone()).toBe(true);
    expect(world.yielded().length).toBeGreaterThan(0);
    expect(world.peak).toBeLessThan(leader.member.treeBytes + 2 * queueBytes);
    world.expectRecovery();
  });

  test('run side by side again when the writes have ended', () => {
    const world = started({ nodes: 150 });
    const { remote } = world;
    world.join(remote);
    for (let i = 0; i < 100 && world.yielded().length < 7; i++) world.round(remote, 500, 2);
    const [first] = world.snaps();
    for (let i = 0; i < 400 && first.state !== 'serving'; i++) world.round(remote, 4000);
    for (let i = 0; i < 200; i++) world.round(remote, 500);
    expect(world.snaps()).toHaveLength(7);
    world.expectRecovery();
  });

  test('wait beside a learner that lags far, but not for ever', () => {
    const world = started({ observers: 2, nodes: 60 });
    const [slow, joining] = world.remote;
    world.serve([slow]);
    world.round([slow], 100, 58);
    joining.start();
    for (let i = 0; i < 4 * 8; i++) world.round([slow], 2080, 1);
    expect(joining.member.isServing).toBe(false);
    for (let i = 0; i < 4 * 4; i++) world.round([slow], 2080, 1);
    expect([joining.member.isServing, world.yielded()]).toEqual([true, []]);
  });

  test('yield within one transaction that deletes more than the budget', () => {
    const world = started({ nodes: 90 });
    world.join(world.remote);
    const sources = world.snaps().map(({ snapshot }) => snapshot!);
    const { tree } = world.leader.member.state;
    let peak = 0;
    const measure = () =>
      void (peak = Math.max(
        peak,
        sources.reduce((sum, { heldBytes }) => sum + heldBytes!, 0),
      ));
    const { guard } = tree;
    tree.guard = {
      next: guard,
      beforeChange(node) {
        this.next?.beforeChange(node);
        measure();
      },
      created: measure,
      deleting: measure,
    };
    const ops = Array.from({ length: 90 }, (_, i) => ['delete', { path: `/n${i}`, version: -1 }]);
    expect(world.writer.callRaw(opcodes.multi, multiBody(ops)).err).toBe(0);
    expect(peak).toBeGreaterThan(budget / 2);
    expect(peak).toBeLessThan(budget + 2 * queueBytes);
    expect(world.snaps()).toHaveLength(1);
    world.expectRecovery();
  });

  test.each([
    ['copies the whole tree beside its writes', Infinity, 0],
    ['is dropped before it outgrows the memory', 600_000, 1],
  ])('alone, one %s', (_, withTreeBytesMax, drops) => {
    const world = started({ observers: 1, nodes: 150, withTreeBytesMax });
    world.join(world.remote);
    for (let i = 0; i < 14; i++) world.round(world.remote, 100, 10);
    expect([world.yielded().length, world.peak > 500_000]).toEqual([drops, drops === 0]);
    world.expectRecovery();
  });

  test('never make a voter wait or yield', () => {
    const world = started({ observers: 4, nodes: 150 });
    const { remote } = world;
    const [voter] = world.followers;
    voter.stop();
    world.write(20);
    world.join(remote);
    for (let i = 0; i < 100 && world.yielded().length < 3; i++) world.round(remote, 500, 2);
    voter.start();
    const isSending = () => world.snaps().some(({ sid }) => sid === voter.sid);
    for (let i = 0; i < 20 && !isSending(); i++) world.round([...remote, voter], 500);
    expect([isSending(), world.snaps().length]).toEqual([true, 2]);
    for (let i = 0; i < 50; i++) world.round([...remote, voter], 500, 2);
    expect([isSending(), world.snaps().length, world.yielded().includes(voter.sid)]).toEqual([true, 1, false]);
    world.expectRecovery();
  });
});

test('a SNAP yields to clients until the writes that its learner needs pile up', () => {
  const world = started({ observers: 1, nodes: 100 });
  world.join(world.remote);
  world.round(world.remote, 2 * chunk);
  const [{ link }] = world.snaps();
  const yieldToClients = vi.fn();
  Object.assign(link, { yieldToClients });
  world.round(world.remote, 4 * chunk);
  expect(yieldToClients).toHaveBeenCalled();

  world.write(2);
  yieldToClients.mockClear();
  world.round(world.remote, 4 * chunk);
  expect(world.snaps()).toHaveLength(1);
  expect(yieldToClients).not.toHaveBeenCalled();
  world.expectRecovery();
});
