// A budget neither ends the session of a live client, nor prolongs that of a dead one, nor costs a watch.

import { errorCodes, opcodes, xids } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { flood, ping, reads, served, throttleOf, tune, worldOf, writes } from '../../testing/budgets.ts';
import { MemoryCluster } from '../../testing/memory-cluster.ts';
import type { MemoryReplica } from '../../testing/memory-replica.ts';
import { encodeRequest, frameOf } from '../../testing/test-client.ts';
import type { TestClient } from '../../testing/test-client.ts';

const timeoutMs = 12_000;
const stepMs = 100;
const slow = { perAddress: 10, bytesPerAddress: 10_000 };

const pongs = (client: TestClient) => client.replies().filter(({ xid }) => xid === xids.ping);
const isAlive = (world: MemoryReplica, { session }: TestClient): boolean =>
  world.replica.inspect().sessions.get(session) !== undefined;

const backlogs = [
  ['small reads', 12_000, reads],
  ['small writes', 2000, writes(100)],
  ['large writes', 20, writes(900_000)],
] as const;

describe('a ping', () => {
  test.each(backlogs)('behind %s is answered at once, and only once', (_, count, kind) => {
    const world = worldOf(slow);
    const client = world.connect({ timeoutMs });
    flood(client, count, kind);
    for (let i = 0; i < 3; i++) {
      ping(client);
      expect(pongs(client)).toHaveLength(1);
      world.pass(1000);
    }
    tune(world, {});
    world.pass(stepMs);
    expect(client.replies().at(-1)!.xid).toBe(count);
    ping(client);
    expect(pongs(client)).toHaveLength(1);
  });

  test.each([1, 5, 13])('is found in pieces of %i bytes, but not within a value', (size) => {
    const world = worldOf({ perAddress: 1 });
    const client = world.connect({ timeoutMs });
    const frame = frameOf(xids.ping, opcodes.ping, new Uint8Array(0));
    const write = frameOf(1, opcodes.setData, encodeRequest('setData', { path: '/', data: frame, version: -1 }));
    const bytes = Uint8Array.from([write, write, write, frame, write, frame, write].flatMap((one) => [...one]));
    for (let at = 0; at < bytes.length; at += size) client.send(bytes.subarray(at, at + size));
    expect(pongs(client)).toHaveLength(2);
    world.pass(3500);
    expect(client.replies().map(({ xid }) => xid)).toEqual([1, 1, 1]);
  });

  test('does not show a zxid whose events a waiting setWatches has yet to send', () => {
    const world = worldOf({ perAddress: 1 });
    const [client, other] = [world.connect(), world.connect({}, '10.0.0.2')];
    flood(client, 5, reads);
    const seen = client.replies().at(-1)!.zxid;
    expect(other.setData('/', 'new').zxid).toBeGreaterThan(seen);
    ping(client);
    expect(pongs(client).map(({ zxid }) => zxid)).toEqual([seen]);
  });
});

describe('a live client keeps its connection and gets every answer', () => {
  /** Each says whether to ping, given the time since the client last sent and received, and its open requests. */
  const habits: Record<string, (sentMs: number, receivedMs: number, open: number) => boolean> = {
    'pings when it has not sent, as Java does': (sentMs) => sentMs >= timeoutMs / 3,
    'pings when all is quiet, as kazoo 2.8 does': (sentMs, receivedMs) => Math.min(sentMs, receivedMs) >= timeoutMs / 3,
    'pings when it has all replies, as C does': (sentMs, _, open) => sentMs >= timeoutMs / 3 && open === 0,
  };

  function play(habit: (typeof habits)[string]): { readonly tookMs: number } {
    const world = worldOf({ perAddress: 10 });
    const client = world.connect({ timeoutMs });
    let [open, sentAt, receivedAt, tookMs] = [400, 0, 0, 0];
    flood(client, open, writes(10), reads);
    for (let now = 0; now < 12 * timeoutMs; now += stepMs) {
      if (habit(now - sentAt, now - receivedAt, open)) {
        ping(client);
        sentAt = now;
      }
      for (const { xid, err } of client.replies()) {
        expect(err).toBe(0);
        receivedAt = now;
        if (xid !== xids.ping && --open === 0) tookMs = now;
      }
      expect(now - receivedAt).toBeLessThan((2 * timeoutMs) / 3);
      world.pass(stepMs);
    }
    expect([open, client.isClosed, isAlive(world, client)]).toEqual([0, false, true]);
    return { tookMs };
  }

  test.each(Object.keys(habits).slice(0, 2))('within the budget, if it %s', (name) => {
    expect(play(habits[name]).tookMs).toBeGreaterThanOrEqual(38_000);
  });

  test.each(Object.keys(habits).slice(2))('before its timeout, if it %s', (name) => {
    expect(play(habits[name]).tookMs).toBeLessThan(timeoutMs);
  });

  test('if it keeps sending instead of pinging, whatever it owes', () => {
    const world = worldOf({ bytesPerAddress: 1 });
    const client = world.connect({ timeoutMs });
    for (let half = 0; half < 8; half++) {
      for (let i = 0; i < 3; i++) {
        flood(client, 1, writes(1000));
        world.settle();
        world.pass(timeoutMs / 6);
      }
      expect(client.replies()).not.toEqual([]);
    }
  });
});

describe('the session of a frozen client', () => {
  /** Waits for the end of the session, and returns how late it was. */
  function lateMs(world: MemoryReplica, client: TestClient): number {
    world.settle();
    let ms = 0;
    for (; isAlive(world, client) && ms < 5 * timeoutMs; ms += stepMs) world.pass(stepMs);
    return ms - timeoutMs - world.replica.inspect().options.tickMs;
  }

  test.each(backlogs)('ends on time behind %s', (_, count, kind) => {
    const world = worldOf(slow);
    const client = world.connect({ timeoutMs });
    flood(client, count, kind);
    expect(lateMs(world, client)).toBeLessThanOrEqual(0);
  });

  test('ends within another timeout if the sockets hold 10 MB for which there is no memory', () => {
    const world = worldOf(slow, { inputTotalBytesMax: 1 << 20 });
    const client = world.connect({ timeoutMs });
    flood(client, 100, writes(100_000));
    expect(lateMs(world, client)).toBeLessThan(timeoutMs);
  });

  test('ends on time if it does not read, and none of its writes lands afterwards', () => {
    const world = worldOf(slow, { outputBytesMax: 10_000 });
    const client = world.connect({ timeoutMs });
    client.link.isStuck = true;
    flood(client, 2000, writes(1000), reads);
    expect(lateMs(world, client)).toBeLessThanOrEqual(0);
    const version = () => world.connect({}, '10.0.0.2').call('exists', { path: '/', watch: false }).result.stat.version;
    const before = version();
    world.pass(timeoutMs);
    expect([before < 1000, version()]).toEqual([true, before]);
  });

  test('ends on time on every member', () => {
    const cluster = new MemoryCluster(3, 1);
    for (const node of cluster.nodes.values()) node.replica = { throttle: throttleOf(slow) };
    cluster.start();
    const leader = cluster.elect();
    const clients = [...cluster.nodes.values()].map((node) => node.connect({ timeoutMs: 2000 }));
    for (const client of clients) flood(client, 400, writes(10), reads);
    for (let ms = 0; ms < 3000; ms += stepMs) cluster.pass(stepMs);
    const { sessions } = leader.member.inspect();
    expect(clients.map(({ session }) => sessions.get(session))).toEqual(Array(4).fill(undefined));
  });
});

test('a silent client whose backlog the server cannot finish in time is disconnected while it has its session', () => {
  const world = worldOf({ perAddress: 10 }, { outputBytesMax: 1000 });
  const client = world.connect({ timeoutMs });
  client.link.isStuck = true;
  flood(client, 12_000, reads);
  world.settle();
  world.pass(0.9 * timeoutMs);
  client.link.unstick();
  world.step({ kind: 'drained', connection: client.id, hadToWait: false });
  expect([client.isClosed, isAlive(world, client)]).toEqual([true, true]);
});

test('without a budget, a forwarded write renews its session before the learner reports it', () => {
  const cluster = new MemoryCluster(3, 1);
  cluster.start();
  const leader = cluster.elect();
  const clients = [...cluster.nodes.values()].map((node) => node.connect({ timeoutMs: 2000 }));
  for (let ms = 0; ms < 1000; ms += stepMs) cluster.pass(stepMs);
  const deadlines = () => clients.map(({ session }) => leader.member.inspect().sessions.get(session)!.deadline);
  const before = Math.max(...deadlines());
  for (const client of clients) client.setData('/', 'x');
  expect(Math.min(...deadlines())).toBeGreaterThan(before);
});

test('a closeSession does not wait for the budget, and follows the requests before it', () => {
  const world = worldOf({ perAddress: 1 });
  const client = world.connect();
  flood(client, 100, writes(10));
  world.settle();
  client.submit('closeSession', {}, 101);
  world.settle();
  world.pass(stepMs);
  expect(client.replies().map(({ xid, err }) => err || xid)).toEqual(Array.from({ length: 101 }, (_, i) => i + 1));
  expect(isAlive(world, client)).toBe(false);
});

describe.each(['delay', 'refuse'] as const)('a late setWatches in the mode %s', (mode) => {
  const restore = (client: TestClient, paths: string[]): number =>
    client.submit('setWatches', { relativeZxid: 0n, data: [], exist: paths, child: [] }, xids.setWatches);

  test('is not refused, but paid for', () => {
    const world = worldOf({ perAddress: 1000, mode });
    const client = world.connect();
    flood(client, 2500, reads);
    restore(client, ['/later']);
    world.settle();
    world.pass(1600);
    expect(client.replies().at(-1)).toMatchObject({ xid: xids.setWatches, err: 0 });

    for (let i = 0; i < 3000; i++) restore(client, ['/later']);
    flood(client, 1, reads);
    const own = client.replies().filter(({ xid }) => xid !== xids.setWatches);
    expect(own.map(({ err }) => err)).toEqual(mode === 'refuse' ? [errorCodes.ThrottledOp] : []);
    world.connect({}, '10.0.0.2').create('/later');
    expect(client.events()).toHaveLength(1);
  });

  test('still meets the limit on watches', () => {
    const world = worldOf({ perAddress: 1000, mode }, { watchBytesMax: 1000 });
    const client = world.connect();
    flood(client, 2500, reads);
    for (let i = 0; i < 100; i++) restore(client, [`/${i}`]);
    served(world, 2000, client);
    expect(client.isClosed).toBe(true);
  });
});
