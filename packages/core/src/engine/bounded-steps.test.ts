// No operation on a large tree may block the event loop. These tests count the rows read and the bytes allocated in a
// step, instead of timing it. `npm run bench -- tree` measures the time.

import { JuteReader, JuteWriter, opcodes, openAcl } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { afterEach, expect, test, vi } from 'vitest';
import { defaultThresholds } from '../base/thresholds.ts';
import { SnapshotReader } from '../log/snapshot-reader.ts';
import { RestoredState } from '../state/restored-state.ts';
import { snapshotOf } from '../state/snapshots.ts';
import { MemoryCluster } from '../testing/memory-cluster.ts';
import { MemoryReplica, plainOptions } from '../testing/memory-replica.ts';
import { multiBody } from '../testing/multi.ts';
import { digests } from '../testing/started-cluster.ts';
import { frameOf } from '../testing/test-client.ts';
import { NodeStore } from '../tree/node-store.ts';
import { chunkBytes } from '../tree/slab.ts';

/** Enough that a walk through all of them, or a copy of their rows, is far beyond every bound here. */
const nodes = 50_000;
const megabyte = 1 << 20;

const { ints } = NodeStore.prototype as { ints: (this: NodeStore, node: number) => Int32Array };
afterEach(() => {
  NodeStore.prototype.ints = ints;
  vi.unstubAllGlobals();
});

/** Keeps the most work that one step has done. */
class Meter {
  readonly most = { rows: 0, bytes: 0 };
  #rows = 0;
  #bytes = 0;

  constructor() {
    const count = (): number => this.#rows++;
    NodeStore.prototype.ints = function (node) {
      count();
      return ints.call(this, node);
    };
    for (const type of [Uint8Array, Int32Array]) {
      const construct = (_: unknown, args: unknown[]): object => {
        // A chunk of the tree is only address space until blocks are cut from it, which node-store.test.ts bounds.
        if (typeof args[0] === 'number' && args[0] !== chunkBytes) this.#bytes += args[0] * type.BYTES_PER_ELEMENT;
        return Reflect.construct(type, args) as object;
      };
      vi.stubGlobal(type.name, new Proxy(type, { construct }));
    }
  }

  step<T>(work: () => T): T {
    this.#rows = this.#bytes = 0;
    const result = work();
    this.most.rows = Math.max(this.most.rows, this.#rows);
    this.most.bytes = Math.max(this.most.bytes, this.#bytes);
    return result;
  }
}

function create(state: RestoredState, path: string, data: Uint8Array | null, owner = 0n): void {
  const header = { clientId: owner as SessionId, cxid: 0, zxid: (state.tree.lastZxid + 1) as Zxid, time: 1 };
  const [acl, ephemeral] = [openAcl, owner !== 0n];
  state.apply(header, { kind: 'create', code: 1, path, data, acl, ephemeral, parentCversion: -1, ttlMs: 0 });
}

function wideTree(count = nodes, dataBytes = 100): RestoredState {
  const state = RestoredState.fresh(plainOptions);
  const data = new Uint8Array(dataBytes);
  create(state, '/wide', null);
  for (let i = 0; i < count; i++) create(state, `/wide/${i}`, data);
  return state;
}

test('a tree grows in small steps', () => {
  const state = wideTree(0);
  const data = new Uint8Array(100);
  const meter = new Meter();
  for (let i = 0; i < nodes; i++) meter.step(() => create(state, `/wide/${i}`, data));
  expect(meter.most.rows).toBeLessThan(200);
  expect(meter.most.bytes).toBeLessThan(4 * megabyte);
});

test('writes, their digest, ticks and the start of a snapshot do not go through the tree', () => {
  const world = new MemoryReplica({}, wideTree());
  const meter = new Meter();
  meter.step(() => {
    const client = world.connect();
    world.step({ kind: 'snapshotDue' });
    client.setData('/wide/6', 'x');
    expect(world.snapshots).toHaveLength(1);
    const replies = [
      client.create('/wide/new', { flags: 1 }),
      client.setData('/wide/7', 'x'),
      client.delete('/wide/8'),
    ];
    expect(replies.map(({ err }) => err)).toEqual([0, 0, 0]);
    world.pass(70_000);
  });
  expect(world.tree.childCount(world.tree.find('/wide'))).toBe(nodes - 1);
  expect(meter.most.rows).toBeLessThan(2000);
  expect(meter.most.bytes).toBeLessThan(megabyte);
});

test.each([
  ['many nodes', nodes, 100],
  ['large nodes', 100, 200_000],
])('a snapshot of %s is written and read in small steps', (_, count, dataBytes) => {
  const state = wideTree(count, dataBytes);
  const copy = new RestoredState(plainOptions);
  const reader = new SnapshotReader(copy);
  const [source, meter] = [snapshotOf(state, plainOptions), new Meter()];
  const next = (): Uint8Array | null => meter.step(() => source.next());
  for (let chunk = next(); chunk !== null; chunk = next()) meter.step(reader.push.bind(reader, chunk));
  meter.step(() => copy.snapshotDone({ zxid: source.zxid }));
  expect([copy.tree.count, copy.tree.digest.value]).toEqual([state.tree.count, state.tree.digest.value]);
  expect(meter.most.rows).toBeLessThan(nodes);
  expect(meter.most.bytes).toBeLessThan(5 * megabyte);
});

test('a leader sends its tree over many turns, however fast the network is', () => {
  const cluster = new MemoryCluster(3);
  for (const node of cluster.nodes.values()) node.mayBegin = true;
  cluster.start(1, 2);
  const leader = cluster.elect();
  const client = leader.connect();
  for (let i = 0; i < 60; i++) client.create(`/${i}`, { data: 'x'.repeat(100_000) });
  const queued = (): number =>
    cluster.ends.flatMap(({ chunks }) => chunks).reduce((sum, { length }) => sum + length, 0);
  const sentByTurn = [0];
  const step = leader.now.bind(leader);
  leader.now = (input) => {
    if (input.kind === 'turn') sentByTurn.push(0);
    const before = queued();
    step(input);
    sentByTurn[sentByTurn.length - 1] += queued() - before;
  };
  cluster.start(3);
  cluster.pass(2000);
  expect(digests(cluster).size).toBe(1);
  expect(sentByTurn.reduce((sum, bytes) => sum + bytes)).toBeGreaterThan(6_000_000);
  expect(Math.max(...sentByTurn)).toBeLessThan(megabyte);
});

/** The memory that a server asks for while it gets these requests, in the pieces of a network. */
function bytesToReceive(count: number, dataBytes: number, pieceBytes: number): number {
  const world = new MemoryReplica({ frameBytesMax: 2 * dataBytes, fieldBytesMax: 2 * dataBytes });
  const client = world.connect();
  // A ping ignores its body, so only the receive path allocates.
  const frame = frameOf(1, opcodes.ping, new Uint8Array(dataBytes));
  const meter = new Meter();
  meter.step(() => {
    for (let i = 0; i < count; i++)
      for (let at = 0; at < frame.length; at += pieceBytes) {
        const end = Math.min(at + pieceBytes, frame.length);
        world.step({ kind: 'received', connection: client.id, bytes: frame, start: at, end });
        world.settle();
      }
  });
  expect(client.replies()).toHaveLength(count);
  return meter.most.bytes;
}

test('requests that arrive in pieces use the same memory again', () => {
  expect(bytesToReceive(200, 16_384, 10_000)).toBeLessThan(megabyte / 2);
});

test('a request of many megabytes is not copied for each of its pieces', () => {
  expect(bytesToReceive(1, 8 * megabyte, 65_536)).toBeLessThan(24 * megabyte);
});

test.each(['getChildren2', 'multiRead'])('%s sends a long list in slices, even if it changes meanwhile', (op) => {
  const thresholds = { ...defaultThresholds, multiReadAtOnceBytesMax: 8192, listAtOnceBytesMax: 8192 };
  const world = new MemoryReplica(
    { thresholds: { ...thresholds, replySliceBytes: 8192, clientUnitsPerTurn: 8000 } },
    wideTree(),
  );
  const [client, writer] = [world.connect(), world.connect()];
  const request = { path: '/wide', watch: false };
  writer.create('/first');
  client.link.arrived.reserve(megabyte);
  const meter = new Meter();
  const step = world.step.bind(world);
  world.step = (input) => meter.step(() => step(input));
  if (op === 'multiRead') client.submitRaw(opcodes.multiRead, multiBody([['getChildren', request]]));
  else client.submit('getChildren2', request);
  writer.delete('/wide/7');
  expect(client.replies()[0].body.length).toBeGreaterThan(8 * nodes);
  expect(meter.most.rows).toBeLessThan(nodes / 10);
  expect(meter.most.bytes).toBeLessThan(megabyte / 8);
});

// The next two operations take one step each.

test('a shorter list of children looks at each child once, and its answer is allocated once', () => {
  const world = new MemoryReplica({}, wideTree());
  const client = world.connect();
  const answerBytes = world.tree.childrenBytes(world.tree.find('/wide'));
  client.link.flush = () => undefined;
  const meter = new Meter();
  meter.step(() => {
    client.submit('getChildren2', { path: '/wide', watch: false });
    world.settle();
  });
  expect(client.link.out.length).toBeGreaterThan(answerBytes);
  expect(meter.most.rows).toBeLessThan(1.1 * nodes);
  expect(meter.most.bytes).toBeLessThan(1.1 * answerBytes);
});

test('a repeated list of children looks at none of them, until one is created or deleted', () => {
  const world = new MemoryReplica({}, wideTree(10_000));
  const client = world.connect();
  const list = () => {
    const out = new JuteWriter();
    world.tree.writeChildren(world.tree.find('/wide'), out);
    expect(world.tree.childrenBytes(world.tree.find('/wide'))).toBe(out.length);
    const reader = new JuteReader(out.toBytes());
    // A connection reuses its buffer.
    out.bytes.fill(0);
    return Array.from({ length: reader.int() }, () => reader.text());
  };
  const changes = [
    ['create', { path: '/wide/new', data: null, acl: openAcl, flags: 0 }, 10_001],
    ['delete', { path: '/wide/7', version: -1 }, 10_000],
    ['create', { path: '/wide/own', data: null, acl: openAcl, flags: 1 }, 10_001],
    ['closeSession', {}, 10_000],
  ];
  for (const [op, request, count] of changes) {
    client.submit(op, request);
    world.settle();
    const names = list();
    expect(names).toHaveLength(count);
    list();
    const meter = new Meter();
    expect(meter.step(list)).toEqual(names);
    expect(meter.most.rows).toBeLessThan(100);
  }
});

test('the end of a session takes a bounded amount of work for each of its nodes, and none for the others', () => {
  const state = wideTree();
  const owned = 1000;
  for (let i = 0; i < owned; i++) create(state, `/wide/own-${i}`, null, 5n);
  state.session(5n as SessionId, 4000);
  const world = new MemoryReplica({}, state);
  const meter = new Meter();
  meter.step(() => world.pass(10_000));
  expect(state.tree.ephemeralCount).toBe(0);
  expect(meter.most.rows).toBeLessThan(40 * owned);
});

test('borrowed chunks of a snapshot reuse their memory, and have the same bytes', () => {
  const state = wideTree(nodes, 100);
  const [borrowing, owning] = [snapshotOf(state, plainOptions), snapshotOf(state, plainOptions)];
  const buffers = new Set();
  for (let chunk = borrowing.next('borrow'); chunk !== null; chunk = borrowing.next('borrow')) {
    expect(Buffer.compare(chunk, owning.next()!)).toBe(0);
    buffers.add(chunk.buffer);
  }
  expect(owning.next()).toBeNull();
  expect(buffers.size).toBeLessThan(4);
});
