import { encodeText, errorCodes, opcodes } from '@corral/protocol';
import { describe, expect, test, vi } from 'vitest';
import { MemoryReplica } from '../../testing/memory-replica.ts';
import { encodeRequest, frameOf, open } from '../../testing/test-client.ts';

/** All but the last byte of a request. */
const half = (bytes: number): Uint8Array => {
  const data = new Uint8Array(bytes);
  return frameOf(1, opcodes.create, encodeRequest('create', { path: '/x', data, acl: open, flags: 0 })).slice(0, -1);
};

describe('incomplete requests', () => {
  test('over the total limit evict the slowest sender of the address that holds most', () => {
    const world = new MemoryReplica({ inputTotalBytesMax: 300_000 });
    const { ctx } = world.replica.pipeline;
    const refused = (world.probe.refused = vi.fn());
    const modest = world.connect();
    modest.send(half(50_000));
    world.settle();
    const greedy = Array.from({ length: 10 }, () => {
      const client = world.open('10.6.6.6');
      client.greet({});
      client.greeting();
      client.send(half(90_000));
      world.settle();
      expect(ctx.memory.inputBytes).toBeLessThanOrEqual(300_000);
      return client;
    });
    const cut = greedy.filter(({ link }) => link.isClosed);
    expect(cut).toEqual(greedy.slice(0, cut.length));
    expect(cut.length).toBeGreaterThan(6);
    expect([modest.link.isClosed, greedy[9].link.isClosed]).toEqual([false, false]);
    expect(ctx.stats.cutOff).toBe(cut.length);
    const facts = expect.objectContaining({ setting: 'clientInputBytesMax', bytesMax: 300_000 });
    expect(refused).toHaveBeenCalledWith('10.6.6.6', 'memory', facts);
    modest.send(Uint8Array.of(0));
    expect(modest.replies()).toMatchObject([{ xid: 1, err: 0 }]);
    for (const client of greedy) client.drop();
    expect(ctx.memory.inputBytes).toBe(0);
  });

  test('of several clients stay separate, although they reuse pooled buffers', () => {
    const world = new MemoryReplica();
    const value = (client: number, round: number): string => `${client}.${round};`.repeat(1000 + 700 * round);
    const clients = [world.connect(), world.connect(), world.connect()];
    for (const round of [3, 0, 2, 1]) {
      const frames = clients.map((_, i) => {
        const request = { path: `/${i}-${round}`, data: encodeText(value(i, round)), acl: open, flags: 0 };
        return frameOf(1, opcodes.create, encodeRequest('create', request));
      });
      // Nothing commits meanwhile, so the data of each write must outlive its receive buffer.
      for (let at = 0; at < 20_000; at += 1500)
        for (const [i, { id }] of clients.entries()) {
          const bytes = frames[i].slice(Math.max(0, at - 3000 * i), Math.max(0, at + 1500 - 3000 * i));
          if (bytes.length > 0) world.step({ kind: 'received', connection: id, bytes, start: 0, end: bytes.length });
        }
    }
    world.settle();
    for (const i of clients.keys())
      for (const round of [0, 1, 2, 3])
        expect(world.tree.data(world.tree.find(`/${i}-${round}`))).toEqual(encodeText(value(i, round)));
  });

  test('count before the handshake too', () => {
    const world = new MemoryReplica({ inputTotalBytesMax: 300_000 });
    for (let i = 0; i < 10; i++) {
      const outsider = world.open();
      const bytes = new Uint8Array(90_000);
      bytes.set([0, 0x0f, 0xff, 0xff]);
      outsider.send(bytes);
      world.settle();
      expect(world.replica.pipeline.ctx.memory.inputBytes).toBeLessThanOrEqual(300_000);
    }
    expect(world.replica.pipeline.ctx.stats.cutOff).toBeGreaterThan(5);
  });
});

describe('unread replies', () => {
  test('over the total limit evict only the connection with the largest backlog', () => {
    const world = new MemoryReplica({ outputTotalBytesMax: 1_000_000 });
    const { ctx } = world.replica.pipeline;
    world.connect().create('/big', { data: 'x'.repeat(100_000) });
    const refused = (world.probe.refused = vi.fn());
    const reader = world.connect();
    const deaf = Array.from({ length: 20 }, () => world.connect());
    for (const [i, client] of deaf.entries()) {
      client.link.isStuck = true;
      for (let k = 0; k <= i; k++) client.submit('getData', { path: '/big', watch: false });
      world.settle();
      expect(ctx.memory.outputBytes).toBeLessThanOrEqual(1_000_000);
    }
    expect(ctx.stats.cutOff).toBeGreaterThan(0);
    const facts = expect.objectContaining({ setting: 'clientOutputBytesMax', bytesMax: 1_000_000 });
    expect(refused).toHaveBeenCalledWith('10.0.0.1', 'memory', facts);
    expect(reader.getData('/big').result.data?.length).toBe(100_000);
    for (const client of deaf) client.drop();
    expect(ctx.memory.outputBytes).toBe(0);
  });

  test('stop counting once the client reads them', () => {
    const world = new MemoryReplica({ outputTotalBytesMax: 1_000_000 });
    const client = world.connect();
    client.create('/big', { data: 'x'.repeat(100_000) });
    client.link.isStuck = true;
    client.submit('getData', { path: '/big', watch: false });
    world.settle();
    expect(world.replica.pipeline.ctx.memory.outputBytes).toBeGreaterThan(100_000);
    client.link.unstick();
    world.step({ kind: 'drained', connection: client.id });
    expect(world.replica.pipeline.ctx.memory.outputBytes).toBe(0);
  });
});

describe('watches', () => {
  const asking = {
    exists: (path: string) => [opcodes.exists, encodeRequest('exists', { path, watch: true })] as const,
    getData: (path: string) => [opcodes.getData, encodeRequest('getData', { path, watch: true })] as const,
    getChildren: (path: string) => [opcodes.getChildren, encodeRequest('getChildren', { path, watch: true })] as const,
    getChildren2: (path: string) =>
      [opcodes.getChildren2, encodeRequest('getChildren2', { path, watch: true })] as const,
    addWatch: (path: string) => [opcodes.addWatch, encodeRequest('addWatch', { path, mode: 0 })] as const,
  };

  test.each(Object.entries(asking))(
    'of one connection have a limit, and other connections have theirs: %s',
    (_, ask) => {
      const world = new MemoryReplica({ watchBytesMax: 2000 });
      const [client, other] = [world.connect(), world.connect()];
      for (let i = 0; i < 30; i++) client.exists(`/none${i}`, true);
      expect(world.replica.pipeline.ctx.watches.bytes).toBeLessThan(2200);
      expect(client.callRaw(...ask('/')).err).toBe(errorCodes.BadArguments);
      expect(client.exists('/zookeeper').err).toBe(0);
      expect(other.callRaw(...ask('/')).err).toBe(0);
      client.drop();
      world.settle();
      expect(world.replica.pipeline.ctx.watches.bytes).toBeLessThan(200);
    },
  );

  test.each([
    ['watchBytesMax', 4000],
    ['watchTotalBytesMax', 4500],
  ])('are restored up to twice %s with its reserve, and then the connection closes', (limit, bytesMax) => {
    const world = new MemoryReplica({ [limit]: 2000 });
    const { watches } = world.replica.pipeline.ctx;
    const client = world.connect();
    const refused = (world.probe.refused = vi.fn());
    let peak = 0;
    for (let i = 0; i < 100 && !client.isClosed; i++) {
      client.submit('setWatches', { relativeZxid: 99n, data: [], exist: [`/${i}`], child: [] });
      world.settle();
      expect(client.replies().map(({ err }) => err)).toEqual(client.isClosed ? [] : [0]);
      peak = Math.max(peak, watches.bytes);
    }
    expect([client.isClosed, 500 * Math.floor(peak / 500)]).toEqual([true, bytesMax]);
    expect(refused).toHaveBeenCalledWith('10.0.0.1', 'watches', { setting: limit, bytes: peak, bytesMax: 2000 });
  });

  test('of a closed connection do not count against the limit while they await the sweep', () => {
    const world = new MemoryReplica({ watchTotalBytesMax: 400_000 });
    const [leaving, staying] = [world.connect(), world.connect()];
    for (let i = 0; leaving.exists(`/${i}`, true).err !== errorCodes.BadArguments;) i++;
    world.replica.pipeline.ctx.watches.removeConnection(leaving.id);
    expect(staying.exists('/new', true).err).toBe(errorCodes.NoNode);
  });

  test('of all connections have a limit, however long the paths are', () => {
    const world = new MemoryReplica({ watchTotalBytesMax: 100_000 });
    const clients = Array.from({ length: 5 }, () => world.connect());
    const codes = clients.map((client, i) => client.exists(`/${String(i).repeat(40_000)}`, true).err);
    expect(codes).toEqual([-101, -101, -101, errorCodes.BadArguments, errorCodes.BadArguments]);
  });
});
