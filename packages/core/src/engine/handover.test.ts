// A planned change of leader or epoch is invisible to clients.

import { errorCodes, opcodes } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { defaultThresholds } from '../base/thresholds.ts';
import { MemoryCluster, tickMs } from '../testing/memory-cluster.ts';
import type { ClusterNode } from '../testing/memory-cluster.ts';
import { multiBody, multiResults } from '../testing/multi.ts';
import { open } from '../testing/test-client.ts';
import type { Leader } from '../zab/leading/leader.ts';
import type { TestClient } from '../testing/test-client.ts';

interface World {
  readonly cluster: MemoryCluster;
  readonly leader: ClusterNode;
  /** One of each server, the leader's first. */
  readonly clients: TestClient[];
}

function started(observers = 0, ensemble: ClusterNode['ensemble'] = {}): World {
  const cluster = new MemoryCluster(3, observers);
  for (const node of cluster.nodes.values()) node.ensemble = ensemble;
  cluster.start();
  const leader = cluster.elect();
  const others = [...cluster.nodes.values()].filter((node) => node !== leader);
  return { cluster, leader, clients: [leader, ...others].map((node) => node.connect()) };
}

/** Hands leadership over, and returns the new leader. */
function handOver({ cluster, leader }: World): ClusterNode {
  leader.now({ kind: 'handOver', restMs: 10 * tickMs });
  const next = cluster.elect();
  expect(next).not.toBe(leader);
  return next;
}

const submitCreate = (client: TestClient, path: string): number =>
  client.submit('create', { path, data: null, acl: open, flags: 0 });

describe('a handover to a chosen server', () => {
  test.each([1, 2])('makes server %i the leader, and keeps the clients', (sid) => {
    const { cluster, leader, clients } = started();
    leader.now({ kind: 'handOverTo', sid });
    cluster.pass(tickMs);
    expect([cluster.leader?.sid, clients.some(({ isClosed }) => isClosed)]).toEqual([sid, false]);
  });

  const lag = ({ cluster, clients }: World): void => {
    cluster.node(1).isDiskHeld = true;
    clients[0].create('/a');
  };

  test.each<[number, string, (world: World) => void]>([
    [9, 'it is not a member', () => undefined],
    [4, 'it is an observer', () => undefined],
    [3, 'it is the leader already', () => undefined],
    [1, 'it is not connected', ({ cluster }) => cluster.node(1).stop()],
    [1, 'more than half of syncLimit', (world) => (lag(world), world.cluster.pass(3 * tickMs))],
    [1, 'it runs Apache', ({ leader }) => asApache(leader, 1)],
  ])('does not begin for server %i: %s', (sid, reason, prepare) => {
    const world = started(1);
    prepare(world);
    world.cluster.settle();
    expect(world.leader.member.whyNotHandOverTo(sid)).toContain(reason);
    world.leader.now({ kind: 'handOverTo', sid });
    expect(world.leader.member.isHandingOver).toBe(false);
  });

  test.each([
    ['catches up', tickMs, 1],
    ['does not catch up', 4 * tickMs, 3],
  ])('waits for one that %s', (_, stallMs, expected) => {
    const world = started();
    const { cluster, leader, clients } = world;
    lag(world);
    leader.now({ kind: 'handOverTo', sid: 1 });
    cluster.pass(stallMs);
    cluster.node(1).releaseDisk();
    cluster.pass(tickMs);
    expect([cluster.leader?.sid, clients[0].isClosed, clients[2].isClosed]).toEqual([expected, false, false]);
  });
});

function asApache(leader: ClusterNode, sid: number): void {
  for (const learner of (leader.zab.role as Leader).learners.values())
    if (learner.sid === sid) learner.software = 'apache';
}

describe('a handover', () => {
  test('leaves every client where it is, with its session and its watches', () => {
    const world = started(1);
    const { clients } = world;
    for (const client of clients) client.exists('/a', true);
    handOver(world);
    expect(clients.map(({ isClosed }) => isClosed)).toEqual([false, false, false, false]);
    expect(clients[1].create('/a').err).toBe(0);
    world.cluster.pass(tickMs);
    expect(clients.map((client) => client.events())).toEqual([['created /a'], ['created /a'], ['created /a'], ['created /a']]); // prettier-ignore
    for (const [i, client] of clients.entries()) expect(client.create(`/e${i}`, { flags: 1 }).err).toBe(0);
    world.cluster.pass(20 * tickMs);
    expect(clients[0].children('/')).toEqual(['a', 'e0', 'e1', 'e2', 'e3', 'zookeeper']);
  });

  test('answers the queued reads of a busy server, whenever it begins', () => {
    for (let steps = 0, isBusy = true; isBusy; steps++) {
      const cluster = new MemoryCluster(3);
      for (const node of cluster.nodes.values())
        node.replica = { thresholds: { ...defaultThresholds, clientUnitsPerTurn: 100 } };
      cluster.start();
      const leader = cluster.elect();
      const client = leader.connect();
      submitCreate(client, '/a');
      for (let i = 0; i < 8; i++) client.submit('exists', { path: '/a', watch: false });
      for (let step = 0; step < steps; step++) isBusy = cluster.advance();
      handOver({ cluster, leader, clients: [client] });
      expect([client.isClosed, client.replies().length], `after ${steps} steps`).toEqual([false, 9]);
    }
  });

  test('goes on with long replies, which show the tree as it was', () => {
    const world = started();
    const [writer, lister, reader] = world.clients;
    writer.create('/wide', { data: 'x'.repeat(1_000_000) });
    for (const name of 'abcdefgh') writer.create(`/wide/${name.repeat(1_000_000)}`);
    lister.link.isStuck = reader.link.isStuck = true;
    lister.submit('getChildren', { path: '/wide', watch: true });
    reader.submitRaw(opcodes.multiRead, multiBody(Array(6).fill(['getData', { path: '/wide', watch: false }])));
    world.cluster.pass(tickMs);
    handOver(world);
    writer.delete(`/wide/${'a'.repeat(1_000_000)}`);
    for (const node of world.cluster.nodes.values()) {
      for (const { link, id } of node.clients) {
        link.unstick();
        node.now({ kind: 'drained', connection: id });
      }
    }
    expect(lister.decode('getChildren', lister.replies()[0]).children).toHaveLength(8);
    expect([lister.isClosed, lister.events()]).toEqual([false, ['children /wide']]);
    expect(multiResults(reader.replies()[0])).toHaveLength(6);
  });

  test('is logged without a warning, unlike the loss of a leader', () => {
    const world = started(1);
    const nodes = [...world.cluster.nodes.values()];
    const levels = ({ notes }: ClusterNode): string[] =>
      notes.filter(({ message }) => message.includes(' ends: ')).map(({ level }) => level);
    const next = handOver(world);
    expect(nodes.map(levels)).toEqual([['info'], ['info'], ['info'], ['info']]);
    world.cluster.drop(next.sid);
    world.cluster.settle();
    expect(levels(world.leader).slice(0, 2)).toEqual(['info', 'warn']);
  });

  test('includes a learner that finishes synchronization while the leader waits for confirmations', () => {
    const cluster = new MemoryCluster(3, 1);
    cluster.start(1, 2, 3);
    const [leader, late] = [cluster.elect(), cluster.node(4)];
    late.start();
    late.isDiskHeld = true;
    cluster.pass(tickMs);
    cluster.node(1).isHeld = true;
    leader.now({ kind: 'handOver', restMs: 10 * tickMs });
    expect(late.zab.isServing).toBe(false);
    late.releaseDisk();
    cluster.pass(3 * tickMs);
    expect(late.notes.find(({ message }) => message.includes(' ends: '))?.message).toContain('leads from now on');
  });

  test('waits for a sync in flight, because an older release would close its connection', () => {
    const { cluster, leader } = started();
    const follower = [...cluster.nodes.values()].find((node) => node !== leader)!;
    const client = follower.connect();
    const { stats } = follower.member.inspect();
    const sent = stats.packetsSent;
    leader.isHeld = true;
    client.submit('sync', { path: '/' });
    cluster.settle();
    leader.now({ kind: 'handOver', restMs: 10 * tickMs });
    leader.isHeld = false;
    cluster.settleUntil(() => !follower.zab.isServing);
    expect(stats.packetsSent).toBe(sent + 1);
  });

  test('needs no election', () => {
    const world = started();
    const before = [...world.cluster.nodes.values()].map(({ zab }) => zab.local.stats.elections);
    handOver(world);
    expect([...world.cluster.nodes.values()].map(({ zab }) => zab.local.stats.elections)).toEqual(before);
  });

  test('answers a request that comes in the middle of it, under the next leader, after those before it', () => {
    const world = started();
    const { cluster, leader, clients } = world;
    leader.isDiskHeld = true;
    for (const node of cluster.nodes.values()) node.isDiskHeld = true;
    for (const [i, client] of clients.entries()) submitCreate(client, `/before-${i}`);
    cluster.settle();
    leader.now({ kind: 'handOver', restMs: 10 * tickMs });
    cluster.settle();
    for (const [i, client] of clients.entries()) submitCreate(client, `/during-${i}`);
    cluster.settle();
    expect(leader.member.isHandingOver).toBe(true);
    for (const node of cluster.nodes.values()) node.releaseDisk();
    expect(cluster.elect()).not.toBe(leader);
    for (const client of clients) {
      const replies = client.replies();
      expect(replies.map(({ err }) => err)).toEqual([0, 0]);
      expect(replies.map(({ zxid }) => Math.floor(zxid / 2 ** 32))).toEqual([1, 2]);
    }
  });

  // One of the pairs has the successor in it, whoever that is, at either end.
  const moves: [from: number, to: number][] = [[0, 1], [1, 0], [1, 2], [2, 1], [2, 0], [0, 2]]; // prettier-ignore
  test.each(moves)('does not give a session back to the server that its client has left: %i to %i', (from, to) => {
    const world = started();
    const { cluster, leader, clients } = world;
    const nodes = [leader, ...[...cluster.nodes.values()].filter((node) => node !== leader)];
    const old = clients[from];
    const moved = nodes[to].open();
    moved.greet({ sessionId: old.session, password: old.welcome!.password });
    expect(moved.greeting()?.sessionId).toBe(old.session);
    handOver(world);
    // A delayed request on the connection that the client has abandoned.
    submitCreate(old, '/ghost');
    cluster.settle();
    expect(old.isClosed).toBe(true);
    expect(moved.exists('/ghost').err).toBe(errorCodes.NoNode);
    expect(moved.create('/own').err).toBe(0);
  });

  test('shows no client an uncommitted write', () => {
    const world = started();
    const { cluster, leader, clients } = world;
    const others = [...cluster.nodes.values()].filter((node) => node !== leader);
    clients[0].exists('/undecided', true);
    for (const node of others) node.isDiskHeld = true;
    submitCreate(clients[1], '/undecided');
    cluster.settle();
    leader.member.beginHandOver('a new epoch', 'self');
    for (let ms = 0; ms < 5 * tickMs; ms += tickMs / 2) cluster.pass(tickMs / 2);
    expect([leader.zab.state, leader.zab.isServing]).toEqual(['leading', false]);
    const before = clients[0].link.arrived.length;
    for (const node of others) node.releaseDisk();
    const { role } = leader.zab;
    while ((role as Leader).phase === 'discovery') expect(cluster.advance()).toBe(true);
    expect([leader.zab.isServing, clients[0].link.arrived.length]).toEqual([false, before]);
    expect(leader.member.applied).toBeLessThan(leader.zab.local.history.last);
  });

  test('takes new clients in the middle of it', () => {
    const world = started();
    const { cluster, leader } = world;
    for (const node of cluster.nodes.values()) node.isDiskHeld = true;
    submitCreate(world.clients[0], '/before');
    cluster.settle();
    leader.now({ kind: 'handOver', restMs: 10 * tickMs });
    cluster.settle();
    const late = [...cluster.nodes.values()].map((node) => node.open());
    for (const client of late) client.greet({});
    cluster.settle();
    expect(late.map((client) => client.greeting())).toEqual([undefined, undefined, undefined]);
    for (const node of cluster.nodes.values()) node.releaseDisk();
    cluster.elect();
    expect(late.map((client) => client.greeting()?.sessionId)).not.toContain(undefined);
    expect(late.map((client) => client.isClosed)).toEqual([false, false, false]);
  });

  test('disconnects the clients if the successor does not take over', () => {
    const world = started();
    const { cluster, leader, clients } = world;
    leader.now({ kind: 'handOver', restMs: 10 * tickMs });
    while (leader.member.isHandingOver && cluster.advance());
    for (const node of cluster.nodes.values()) if (node !== leader) cluster.cut(leader.sid, node.sid);
    cluster.drop(leader.sid);
    cluster.settle();
    expect(clients[0].isClosed).toBe(false);
    cluster.pass(6 * tickMs);
    expect(clients[0].isClosed).toBe(true);
  });

  test('does not wait for a learner that does not answer', () => {
    const world = started();
    const { cluster, leader, clients } = world;
    const [deaf] = [...cluster.nodes.values()].filter((node) => node !== leader);
    deaf.isHeld = true;
    leader.now({ kind: 'handOver', restMs: 10 * tickMs });
    cluster.pass(2 * tickMs);
    deaf.isHeld = false;
    const next = cluster.elect();
    expect([leader, deaf]).not.toContain(next);
    expect([clients[0].isClosed, clients[2].isClosed]).toEqual([false, false]);
    expect(clients[2].create('/a').err).toBe(0);
  });
});

describe('an exhausted zxid counter', () => {
  test('costs no client its connection, and the leader stays the same', () => {
    const world = started(1, { counterMax: 20 });
    const { cluster, leader, clients } = world;
    const epoch = leader.zab.local.epochs.current;
    for (let i = 0; i < 30; i++)
      for (const [j, client] of clients.entries()) expect(client.create(`/n${i}-${j}`).err).toBe(0);
    cluster.pass(tickMs);
    expect(leader.zab.state).toBe('leading');
    expect(leader.zab.local.epochs.current).toBeGreaterThan(epoch + 4);
    expect(clients.map(({ isClosed }) => isClosed)).toEqual([false, false, false, false]);
    expect(clients[0].children('/')).toHaveLength(121);
  });
});
