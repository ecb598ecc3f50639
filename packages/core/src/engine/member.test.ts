import { JuteWriter, PacketReader, errorCodes, opcodes, packetTypes, writePacket } from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { MemoryCluster, tickMs } from '../testing/memory-cluster.ts';
import type { ClusterNode } from '../testing/memory-cluster.ts';
import { bytesOf, open, textOf } from '../testing/test-client.ts';
import type { TestClient } from '../testing/test-client.ts';
import { digests, started } from '../testing/started-cluster.ts';

const dataAt = (client: TestClient, path: string): string | null => textOf(client.getData(path).result.data ?? null);

/** From now on a server receives only those packets of other servers that pass. */
function passPackets(node: ClusterNode, passes: (packet: QuorumPacket) => boolean): void {
  const readers = new Map<number, PacketReader>();
  const take = node.now.bind(node);
  node.now = (input) => {
    if (input.kind !== 'peerReceived') return take(input);
    const reader = readers.get(input.connection) ?? new PacketReader();
    readers.set(input.connection, reader);
    const out = new JuteWriter();
    reader.push(input.bytes, input.start, input.end);
    for (let packet = reader.next(); packet !== undefined; packet = reader.next())
      if (passes(packet)) writePacket(out, packet.type, packet.zxid, packet.data, packet.authinfo);
    const bytes = out.detach(0);
    if (bytes.length > 0) take({ ...input, bytes, start: 0, end: bytes.length });
  };
}

/** Holds back what other servers send to a server. The result delivers it, in one chunk for each connection. */
function gatherChunks(node: ClusterNode): () => void {
  const gathered = new Map<number, Extract<Parameters<ClusterNode['now']>[0], { kind: 'peerReceived' }>>();
  const take = node.now.bind(node);
  node.now = (input) => {
    if (input.kind !== 'peerReceived') return take(input);
    const earlier = gathered.get(input.connection)?.bytes ?? [];
    const bytes = Uint8Array.of(...earlier, ...input.bytes.subarray(input.start, input.end));
    gathered.set(input.connection, { ...input, bytes, start: 0, end: bytes.length });
  };
  return () => {
    node.now = take;
    for (const input of gathered.values()) take(input);
  };
}

describe('a leader that has no clients (leaderServes=no)', () => {
  test('closes their connections, also those of the follower it was; the others serve', () => {
    const cluster = new MemoryCluster(3);
    for (const node of cluster.nodes.values()) node.ensemble = { leaderServes: false };
    cluster.start();
    const leader = cluster.elect();
    const [other] = [...cluster.nodes.values()].filter((node) => node !== leader);
    const turnedAway = leader.open();
    turnedAway.greet({});
    cluster.settle();
    expect([turnedAway.greeting(), turnedAway.isClosed]).toEqual([undefined, true]);
    expect(leader.member.pipeline.ctx.sessions.size).toBe(0);
    const client = other.connect();
    expect(client.create('/a').err).toBe(0);
    leader.now({ kind: 'handOver', restMs: 60_000 });
    cluster.pass(5 * tickMs);
    const next = cluster.elect();
    expect(next).not.toBe(leader);
    expect(next.clients.every(({ isClosed }) => isClosed)).toBe(true);
    const late = next.open();
    late.greet({});
    cluster.settle();
    expect(late.isClosed).toBe(true);
    expect(leader.connect().create('/b').err).toBe(0);
  });
});

describe('an ensemble of three', () => {
  test('a write through any server is committed on all of them', () => {
    const { cluster, leader, others } = started();
    for (const [i, node] of [leader, ...others].entries())
      expect(node.connect().create(`/from-${i}`, { data: 'x' }).err).toBe(0);
    cluster.pass(tickMs);
    expect(digests(cluster).size).toBe(1);
    for (const node of cluster.nodes.values())
      expect(node.connect().children('/')).toEqual(['from-0', 'from-1', 'from-2', 'zookeeper']);
  });

  test('the trace of each write has its proposal, ACKs and commit', () => {
    const { cluster, leader } = started();
    const client = leader.connect();
    for (let i = 0; i < 5; i++) client.create(`/n${i}`, { data: 'x' });
    cluster.pass(tickMs);
    const last = leader.member.applied;
    for (let zxid = last - 4; zxid <= last; zxid++) {
      const decision = leader.member.zab.local.trace.find(zxid as Zxid);
      expect(decision?.proposed?.by).toBe(leader.sid);
      expect(decision?.accepted.map(({ by }) => by).sort()).toEqual([1, 2, 3]);
      expect(decision?.decided).toBeDefined();
    }
  });

  test('a follower answers its client only when the write is applied here, and events come before', () => {
    const { others } = started();
    const [writer, reader] = [others[0].connect(), others[1].connect()];
    writer.create('/a', { data: '1' });
    reader.call('sync', { path: '/' });
    reader.getData('/a', true);
    writer.setData('/a', '2');
    expect(dataAt(writer, '/a')).toBe('2');
    expect(dataAt(reader, '/a')).toBe('2');
    expect(reader.events()).toEqual(['changed /a']);
  });

  test('refused writes come back as refused, with the same codes as from the leader', () => {
    const { leader, others } = started();
    const codes = [leader, others[0]].map((node) => {
      const client = node.connect();
      return [
        client.create('/no/parent').err,
        client.delete('/nothing').err,
        client.setData('/zookeeper', 'x', 7).err,
        client.callRaw(opcodes.setData, new Uint8Array([0, 0])).err,
        client.call('multi', {
          ops: [],
        } as never).err,
      ];
    });
    expect(codes[1]).toEqual(codes[0]);
  });

  test('sync through a follower waits for the leader, and shows all earlier commits', () => {
    const { cluster, leader, others } = started();
    const [follower] = others;
    const writer = leader.connect();
    const reader = follower.connect();
    writer.create('/s', { data: '1' });
    cluster.settle();
    follower.isHeld = true;
    writer.setData('/s', '2');
    const sync = reader.submit('sync', { path: '/s' });
    const get = reader.submit('getData', { path: '/s', watch: false });
    cluster.settle();
    expect(reader.replies()).toEqual([]);
    follower.isHeld = false;
    const replies = reader.replies();
    expect(replies.map(({ xid }) => xid)).toEqual([sync, get]);
    expect(textOf(reader.decode('getData', replies[1]).data ?? null)).toBe('2');
  });

  test('a read behind a sync shows a commit that arrives in one chunk with the answer', () => {
    const { cluster, leader, others } = started();
    const [follower] = others;
    const [writer, reader] = [leader.connect(), follower.connect()];
    writer.create('/s', { data: '1' });
    cluster.settle();
    const deliver = gatherChunks(follower);
    writer.setData('/s', '2');
    reader.submit('sync', { path: '/s' });
    reader.submit('getData', { path: '/s', watch: false });
    cluster.settle();
    expect(reader.replies()).toEqual([]);
    deliver();
    expect(textOf(reader.decode('getData', reader.replies()[1]).data ?? null)).toBe('2');
  });

  test('a learner gets the answer to its sync before the commit of a write that it has forwarded later', () => {
    const { cluster, leader, others } = started();
    const [asks, writes] = [others[0].connect(), others[0].connect()];
    expect(asks.create('/before').err).toBe(0);
    cluster.settle();
    passPackets(leader, (packet) => packet.type !== packetTypes.ping);
    const came: number[] = [];
    passPackets(others[0], ({ type }) => {
      if (type === packetTypes.sync || type === packetTypes.commit) came.push(type);
      return true;
    });
    const sync = asks.submit('sync', { path: '/before' });
    const write = writes.submit('create', { path: '/behind', data: null, acl: open, flags: 0 });
    cluster.settle();
    expect(came).toEqual([packetTypes.sync, packetTypes.commit]);
    expect(asks.replies().map(({ xid }) => xid)).toEqual([sync]);
    expect(writes.replies().map(({ xid }) => xid)).toEqual([write]);
  });

  test('losing the leader costs nothing that was acknowledged', () => {
    const { cluster, leader, others } = started();
    const client = others[0].connect();
    for (let i = 0; i < 5; i++) expect(client.create(`/n${i}`).err).toBe(0);
    leader.stop();
    const second = cluster.elect();
    expect(second).not.toBe(leader);
    expect(second.connect().create('/later').err).toBe(0);
    leader.start();
    cluster.pass(20 * tickMs);
    expect(digests(cluster).size).toBe(1);
    expect(leader.connect().children('/')).toEqual(['later', 'n0', 'n1', 'n2', 'n3', 'n4', 'zookeeper']);
  });

  test('a session survives the loss of its server and of the leader', () => {
    const { cluster, leader, others } = started();
    const first = leader.connect({ timeoutMs: 20_000 });
    first.create('/e', { flags: 1 });
    const { sessionId, password } = first.welcome!;
    leader.stop();
    cluster.elect();
    const again = others[0].connect({ sessionId, password, timeoutMs: 20_000 });
    expect(again.welcome?.sessionId).toBe(sessionId);
    expect(again.exists('/e').err).toBe(0);
    expect(again.create('/e2', { flags: 1 }).err).toBe(0);
  });

  test('the leader expires a session without heartbeats, on whichever server it was', () => {
    const { cluster, others } = started();
    const gone = others[0].connect({ timeoutMs: 2000 });
    const stays = others[1].connect({ timeoutMs: 2000 });
    gone.create('/gone', { flags: 1 });
    stays.create('/stays', { flags: 1 });
    gone.drop();
    for (let i = 0; i < 20; i++) {
      cluster.pass(300);
      stays.call('sync', { path: '/' });
    }
    expect(stays.exists('/gone').err).toBe(errorCodes.NoNode);
    expect(stays.exists('/stays').err).toBe(0);
  });

  test('a wrong session password does not disconnect the owner, on any server', () => {
    const { leader, others } = started();
    for (const node of [leader, others[0]]) {
      const owner = node.connect();
      const { sessionId } = owner.welcome!;
      for (const door of [leader, ...others])
        expect(door.connect({ sessionId, password: new Uint8Array(16) }).welcome?.timeoutMs).toBe(0);
      expect(owner.isClosed).toBe(false);
      expect(owner.create(`/mine-${node.sid}`, { flags: 1 }).err).toBe(0);
    }
  });

  test('a session whose closeSession was truncated expires when the same server leads again', () => {
    const { cluster, leader, others } = started();
    const client = leader.connect({ timeoutMs: 2000 });
    expect(client.create('/e', { flags: 1 }).err).toBe(0);
    client.drop();
    cluster.pass(7 * tickMs);
    for (const other of others) other.isHeld = true;
    const { sessions } = leader.member.pipeline.ctx;
    for (let i = 0; i < 10 && sessions.get(client.session)?.closing !== true; i++) cluster.pass(tickMs / 2);
    expect([leader.zab.state, sessions.get(client.session)?.closing]).toEqual(['leading', true]);
    cluster.cut(leader.sid, others[0].sid);
    cluster.cut(leader.sid, others[1].sid);
    cluster.drop(leader.sid);
    for (const other of others) other.isHeld = false;
    const second = ((): ClusterNode => {
      for (let i = 0; i < 100; i++) {
        cluster.pass(tickMs);
        const found = others.find(({ zab }) => zab.state === 'leading' && zab.isServing);
        if (found !== undefined) return found;
      }
      throw new Error('no other leader was elected');
    })();
    cluster.cuts.clear();
    for (let i = 0; i < 20 && leader.zab.state !== 'following'; i++) cluster.pass(tickMs / 2);
    for (let i = 0; i < 5 && !leader.zab.isServing; i++) cluster.pass(tickMs / 2);
    expect([second.zab.state, leader.zab.role]).toMatchObject([
      'leading',
      { kind: 'following', sync: { kind: 'TRUNC' } },
    ]);
    expect(leader.connect().exists('/e').err).toBe(0);
    second.stop();
    expect(cluster.elect()).toBe(leader);
    cluster.pass(30 * tickMs);
    expect(leader.connect().exists('/e').err).toBe(errorCodes.NoNode);
  });

  test('an input from inside an effect is refused, and the member stops', () => {
    const { cluster, leader } = started();
    leader.soon = (task) => task();
    leader.connect();
    cluster.settle();
    expect(leader.halts).toEqual([expect.stringContaining("the input 'turn' from inside an effect")]);
  });

  test('a session that moved to another server is refused at the old one', () => {
    const { others } = started();
    const [a, b] = others;
    const before = a.connect();
    before.create('/m', { data: '0' });
    const { sessionId, password } = before.welcome!;
    const after = b.connect({ sessionId, password });
    expect(after.setData('/m', '1').err).toBe(0);
    before.submit('setData', { path: '/m', data: bytesOf('2'), version: -1 });
    expect(before.replies()).toEqual([]);
    expect(before.isClosed).toBe(true);
    expect(dataAt(after, '/m')).toBe('1');
  });

  test('a leader in a minority commits nothing and steps down', () => {
    const { cluster, leader, others } = started();
    const client = leader.connect();
    for (const other of others) cluster.cut(leader.sid, other.sid);
    for (const other of others) cluster.drop(other.sid);
    client.submit('create', { path: '/lost', data: null, acl: open, flags: 0 });
    cluster.settle();
    expect(client.replies()).toEqual([]);
    cluster.pass(10 * tickMs);
    expect(leader.zab.state).not.toBe('leading');
    expect(cluster.elect()).not.toBe(leader);
    cluster.cuts.clear();
    cluster.pass(30 * tickMs);
    expect(digests(cluster).size).toBe(1);
    expect(cluster.leader!.connect().exists('/lost').err).toBe(errorCodes.NoNode);
  });

  test('a server that was away for long gets the whole state', () => {
    const cluster = new MemoryCluster(3);
    for (const node of cluster.nodes.values()) node.ensemble = { commitLogCount: 3 };
    cluster.start();
    const leader = cluster.elect();
    const [away, other] = [...cluster.nodes.values()].filter((node) => node !== leader);
    away.stop();
    const client = other.connect();
    for (let i = 0; i < 20; i++) client.create(`/n${i}`, { data: 'x'.repeat(100) });
    away.start();
    cluster.pass(10 * tickMs);
    expect(away.zab.role).toMatchObject({ kind: 'following', sync: { kind: 'SNAP' } });
    client.create('/after');
    cluster.pass(tickMs);
    expect(digests(cluster).size).toBe(1);
    away.restart();
    cluster.pass(10 * tickMs);
    expect(digests(cluster).size).toBe(1);
  });

  test('an observer applies commits and does not vote', () => {
    const { cluster, leader } = started(3, 1);
    const observer = cluster.node(4);
    const client = observer.connect();
    expect(client.create('/o', { data: '1' }).err).toBe(0);
    cluster.pass(tickMs);
    expect([observer.zab.state, digests(cluster).size]).toEqual(['observing', 1]);
    for (const node of cluster.nodes.values()) if (node !== leader && node !== observer) node.stop();
    cluster.pass(10 * tickMs);
    expect(cluster.leader).toBeUndefined();
  });

  test('the first snapshots contain the configuration, because Apache may start on them', () => {
    const { cluster } = started();
    const first = [...cluster.nodes.values()].map(({ files }) =>
      new TextDecoder('latin1').decode([...files.content].find(([path]) => path.endsWith('/snapshot.0'))?.[1]),
    );
    expect(first.map((text) => /server\.1=.*server\.2=.*server\.3=.*version=0/s.test(text))).toEqual([
      true,
      true,
      true,
    ]);
  });
});

test('one server alone, as a member, leads itself', () => {
  const { leader } = started(1);
  expect(leader.connect().create('/alone').err).toBe(0);
  leader.restart();
  leader.cluster.pass(5 * tickMs);
  expect(leader.connect().exists('/alone').err).toBe(0);
});
