// With budget.mode=delay, a tenant above its budget is slowed down, and loses nothing.

import { errorCodes, opcodes, xids } from '@corral/protocol';
import { describe, expect, test, vi } from 'vitest';
import { flood, read, reads, served, throttleOf, tune, worldOf, writes } from '../../testing/budgets.ts';
import { MemoryCluster } from '../../testing/memory-cluster.ts';

/** Matches a number within `slack` of `value`. */
const about = (value: number, slack = value / 20) =>
  expect.toSatisfy((actual: number) => Math.abs(actual - value) <= slack, `about ${value}`);

describe('a tenant above its budget', () => {
  test('gets every answer, in order and at the rate of the budget', () => {
    const world = worldOf({ perAddress: 100 });
    const client = world.connect({ timeoutMs: 20_000 });
    flood(client, 500, writes(10), reads);
    const seconds = Array.from({ length: 5 }, () => {
      const replies = client.replies();
      world.pass(1010);
      return replies;
    });
    expect(seconds.map(({ length }) => length)).toEqual(Array(5).fill(about(100)));
    const expected = Array.from({ length: 500 }, (_, i) => i + 1);
    expect(seconds.flat().map(({ xid, err }) => err || xid)).toEqual(expected);
  });

  test.each([
    ['requests', writes(10_000)],
    ['replies', reads],
  ])('pays for the bytes of its %s', (_, kind) => {
    const world = worldOf({ bytesPerIdentity: 100_000 });
    const client = world.connect();
    client.setData('/', 'x'.repeat(10_000));
    client.authenticate('digest', 'ann:secret');
    flood(client, 100, kind);
    expect(served(world, 5000, client)).toEqual([about(60)]);
  });

  test('delays no other tenant, and takes no room among the requests in flight', () => {
    const world = worldOf({ perIdentity: 10 }, { outstandingMax: 2 });
    const [noisy, other] = [world.connect(), world.connect()];
    noisy.authenticate('digest', 'ann:secret');
    other.authenticate('digest', 'bob:secret');
    flood(noisy, 1000, writes(10));
    for (let second = 0; second < 5; second++) {
      flood(other, 10, writes(10));
      expect([other.replies().length, world.replica.outstandingCount]).toEqual([10, 0]);
      world.pass(1000);
    }
  });

  test('is named without the hash of its password, and counted', () => {
    const world = worldOf({ perIdentity: 10 });
    const client = world.connect();
    client.authenticate('digest', 'ann:secret');
    flood(client, 20, reads);
    world.settle();
    const { address, session } = client;
    expect(world.notes).toEqual([
      { kind: 'delayed', limit: 'budget.perIdentity=10', tenant: 'digest:ann', address, session },
    ]);
    expect(world.replica.inspect().stats).toMatchObject({ budgetDelays: 1, throttled: { budget: 0 } });
  });

  test('is not refused for having waited', () => {
    const world = worldOf({ perAddress: 20 }, { waitMaxMs: 100, outstandingMax: 1 });
    const client = world.connect();
    flood(client, 60, writes(10));
    served(world, 0);
    world.pass(3000);
    expect(client.replies().map(({ err }) => err)).toEqual(Array(60).fill(0));
  });

  test('may log in, ping, restore its watches and close its session at once', () => {
    const world = worldOf({ perAddress: 1 });
    const client = world.connect();
    flood(client, 2, reads);
    client.submit('auth', { type: 0, scheme: 'digest', auth: Uint8Array.of(97) }, xids.auth);
    client.submit('ping', undefined as never, xids.ping);
    client.submitRaw(opcodes.setWatches, new Uint8Array(20), xids.setWatches);
    client.submit('closeSession', {}, 3);
    expect(client.replies().map(({ xid }) => xid)).toEqual([1, 2, xids.auth, xids.ping, xids.setWatches, 3]);
  });

  test('does not include a superuser at its address', () => {
    const world = worldOf({ perAddress: 1, bytesPerAddress: 1 }, { superDigest: `super:${btoa('p:repus')}` });
    const client = world.connect();
    client.authenticate('digest', 'super:p');
    flood(client, 100, reads);
    expect(client.replies()).toHaveLength(100);
  });

  test('follows a change of the budget or the mode at once', () => {
    const world = worldOf({ perAddress: 100 });
    const client = world.connect();
    flood(client, 2000, reads);
    expect(served(world, 1000, client)).toEqual([about(200)]);
    tune(world, { perAddress: 20 });
    expect(served(world, 1000, client)).toEqual([about(40)]);
    tune(world, {});
    expect(served(world, 0, client)).toEqual([about(1760)]);
    tune(world, { perAddress: 20 });
    flood(client, 100, reads);
    expect(served(world, 0, client)).toEqual([21]);
    tune(world, { perAddress: 20, mode: 'refuse' });
    expect(client.replies().filter(({ err }) => err === errorCodes.ThrottledOp)).toHaveLength(59);
  });
});

describe('the connections of one tenant', () => {
  test('get equal shares', () => {
    const world = worldOf({ perAddress: 3000 });
    const clients = [world.connect(), world.connect(), world.connect()];
    for (const client of clients) flood(client, 6000, reads);
    served(world, 0, ...clients);
    expect(served(world, 2000, ...clients)).toEqual(Array(3).fill(about(2000)));
  });

  test('are looked at less often if they are many, and still get the whole budget', () => {
    const world = worldOf({ perAddress: 1000 });
    const clients = Array.from({ length: 500 }, () => world.connect());
    for (const client of clients) flood(client, 10, reads);
    served(world, 0, ...clients);
    const looks = vi.spyOn(world.replica.pipeline.connections, 'resumeDelayed');
    const replies = served(world, 1300, ...clients).reduce((sum, count) => sum + count);
    expect([replies, looks.mock.calls.length]).toEqual([about(1200), about(65)]);
  });

  test('do not wait for the large requests of one of them', () => {
    const world = worldOf({ bytesPerAddress: 100_000 });
    const [noisy, quiet] = [world.connect(), world.connect()];
    flood(noisy, 5, writes(500_000));
    for (let i = 0; i < 100; i++) {
      expect(quiet.exists('/').err).toBe(0);
      world.pass(20);
    }
  });

  test('leave their debts to new ones', () => {
    const world = worldOf({ bytesPerAddress: 100_000 });
    const [first, old] = [world.connect(), world.connect()];
    old.exists('/');
    first.setData('/', 'x'.repeat(200_000));
    first.drop();
    const next = world.connect();
    for (const client of [next, old]) client.submit('exists', read);
    expect(served(world, 900, next, old)).toEqual([0, 1]);
    expect(served(world, 200, next)).toEqual([1]);
  });
});

describe('a debt', () => {
  test('of a request above the whole budget is paid after it has passed', () => {
    const world = worldOf({ bytesPerAddress: 100_000 });
    const client = world.connect();
    expect(client.setData('/', 'x'.repeat(200_000)).err).toBe(0);
    client.submit('exists', read);
    expect([served(world, 950, client), served(world, 100, client)]).toEqual([[0], [1]]);
  });

  test('is forgiven beyond half a minute', () => {
    const world = worldOf({ bytesPerAddress: 1000 });
    const client = world.connect({ timeoutMs: 20_000 });
    client.setData('/', 'x'.repeat(1_000_000));
    for (let i = 0; i < 7; i++) {
      world.pass(5000);
      client.call('ping', undefined as never, xids.ping);
    }
    flood(client, 5, [opcodes.exists, reads[1]]);
    expect(client.replies()).toHaveLength(5);
  });

  test('in bytes refuses requests in the refusing mode, until it is paid', () => {
    const world = worldOf({ bytesPerAddress: 100_000, mode: 'refuse' });
    const [client, sibling] = [world.connect(), world.connect()];
    expect(client.setData('/', 'x'.repeat(200_000)).err).toBe(0);
    world.pass(950);
    expect([client.exists('/').err, sibling.exists('/').err]).toEqual(Array(2).fill(errorCodes.ThrottledOp));
    world.pass(100);
    expect(client.exists('/').err).toBe(0);
  });
});

describe('the input of delayed clients', () => {
  test('is read as it comes until its memory is full, and then at a steady pace, above the budget', () => {
    const world = worldOf({ perAddress: 10 }, { inputTotalBytesMax: 4 << 20 });
    const client = world.connect({ timeoutMs: 4000 });
    const { stats, connections } = world.replica.inspect();
    flood(client, 30_000, writes(1000));
    expect(served(world, 0, client)[0]).toBeLessThan(100);
    expect(stats.bytesReceived).toEqual(about(2 << 20));
    world.pass(250);
    for (let interval = 0; interval < 12; interval++) {
      const before = stats.bytesReceived;
      for (let step = 0; step < 50; step++) {
        world.pass(10);
        client.replies();
        expect(connections.get(client.id)!.held!.bytes).toBeLessThanOrEqual((2 << 20) + 65536);
      }
      expect(stats.bytesReceived - before).toBe(2 << 20);
    }
    expect(client.isClosed).toBe(false);
  });

  test('disconnects nobody, however many they are', () => {
    const world = worldOf({ bytesPerAddress: 1000 }, { inputTotalBytesMax: 1 << 20 });
    const noisy = Array.from({ length: 40 }, () => world.connect());
    const other = world.connect({}, '10.0.0.2');
    const { connections, stats } = world.replica.inspect();
    for (const client of noisy) flood(client, 4, writes(100_000));
    for (let second = 0; second < 5; second++) {
      world.settle();
      const held = [...connections.values()].reduce((sum, { held }) => sum + (held?.bytes ?? 0), 0);
      expect(held).toBeLessThanOrEqual(1 << 20);
      flood(other, 1, writes(900_000));
      world.pass(1500);
    }
    expect(served(world, 0, other, ...noisy)).toEqual([5, ...Array(40).fill(4)]);
    expect(stats.cutOff).toBe(0);
  });
});

test('a delayed client of any member gets two answers per timeout, also across a handover', () => {
  const cluster = new MemoryCluster(3, 1);
  for (const node of cluster.nodes.values()) node.replica = { throttle: throttleOf({ bytesPerAddress: 1 }) };
  cluster.start();
  const leader = cluster.elect();
  const clients = [...cluster.nodes.values()].map((node) => node.connect({ timeoutMs: 2000 }));
  for (const client of clients) flood(client, 100, writes(1000), reads);
  for (let half = 0; half < 10; half++) {
    if (half === 5) leader.now({ kind: 'handOver', restMs: 5000 });
    expect(served(cluster, 1000, ...clients)).toEqual(Array(4).fill(about(2, 1)));
  }
  expect(cluster.leader).not.toBe(leader);
  expect(clients.map(({ session }) => cluster.leader!.member.inspect().sessions.get(session)?.closing)).toEqual(
    Array(4).fill(false),
  );
});
