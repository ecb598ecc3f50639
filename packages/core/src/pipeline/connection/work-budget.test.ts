import { opcodes } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { MemoryReplica } from '../../testing/memory-replica.ts';
import { encodeRequest, frameOf, open } from '../../testing/test-client.ts';
import { multiBody } from '../../testing/multi.ts';
import type { Part } from '../../testing/multi.ts';
import { WorkBudget, costs } from './work-budget.ts';

const create = (path: string) => ({ path, data: null, acl: open, flags: 0 });
const upTo = (n: number): number[] => Array.from({ length: n }, (_, i) => i + 1);
const list = (xid: number) =>
  frameOf(xid, opcodes.getChildren, encodeRequest('getChildren', { path: '/', watch: false }));

/** A root with enough children that about twenty getChildren calls use up a turn. */
function withManyNodes(): MemoryReplica {
  const world = new MemoryReplica({ outputBytesMax: 1 << 30 });
  const maker = world.connect();
  for (let i = 0; i < 5000; i += 500) {
    const parts = Array.from({ length: 500 }, (_, k): Part => ['create', create(`/n${i + k}`)]);
    maker.callRaw(opcodes.multi, multiBody(parts));
  }
  world.settle();
  return world;
}

describe('expensive requests of one connection', () => {
  test('are answered in order over several turns, and others are answered in between', () => {
    const world = withManyNodes();
    const [greedy, other] = [world.connect(), world.connect()];
    greedy.send(Buffer.concat(upTo(100).map(list)));
    world.advance();
    expect(greedy.link.isPaused).toBe(true);
    other.submit('exists', { path: '/', watch: false }, 7);
    world.advance();
    expect(other.link.arrived.length).toBeGreaterThan(0);
    expect(other.link.isPaused).toBe(false);
    let turns = 0;
    while (world.advance()) turns++;
    expect(turns).toBeGreaterThan(5);
    expect(greedy.replies().map(({ xid }) => xid)).toEqual(upTo(100));
    expect(greedy.link.isPaused).toBe(false);
    expect(world.replica.pipeline.ctx.stalled.size).toBe(0);
  });

  test('and of many connections do not starve a light client', () => {
    const world = withManyNodes();
    const crowd = upTo(30).map(() => world.connect());
    const other = world.connect();
    for (const client of crowd) client.send(Buffer.concat(upTo(100).map(list)));
    crowd.forEach(() => world.advance());
    const { work } = world.replica.pipeline.ctx;
    // The heavy clients have shared the budget of one turn.
    expect(work.spent).toBeLessThan(600_000);
    other.submit('exists', { path: '/', watch: false }, 7);
    let turns = 0;
    while (other.link.arrived.length < 20 + 41 && turns++ < 100) world.advance();
    expect(turns).toBeLessThan(8);
    world.settle();
    for (const client of crowd) expect(client.replies().map(({ xid }) => xid)).toEqual(upTo(100));
  });

  test('queued after a write are spread over turns, and no later write overtakes them', () => {
    const world = withManyNodes();
    const client = world.connect();
    world.isLogHeld = true;
    client.submit('create', create('/w1'), 1);
    world.settle();
    for (let xid = 2; xid <= 30; xid++) client.send(list(xid));
    client.submit('create', create('/w2'), 31);
    for (let xid = 32; xid <= 33; xid++) client.send(list(xid));
    world.settle();
    world.isLogHeld = false;
    world.advance();
    const atOnce = client.link.arrived.length;
    world.settle();
    expect(atOnce).toBeLessThan(0.8 * client.link.arrived.length);
    expect(client.replies().map(({ xid }) => xid)).toEqual(upTo(33));
  });

  test('do not get lost when their client goes away', () => {
    const world = withManyNodes();
    const client = world.connect();
    client.send(Buffer.concat(upTo(100).map(list)));
    world.advance();
    client.drop();
    world.settle();
    expect(world.replica.pipeline.ctx.stalled.size).toBe(0);
    expect(world.halts).toEqual([]);
  });
});

test('the budget requests one turn when half spent, and old usage decays', () => {
  let asked = 0;
  const work = new WorkBudget(() => asked++);
  const worker = { spent: 0, spentAt: 0 };
  const use = (units: number): void => {
    const before = work.spent;
    work.spend(units);
    work.charge(worker, before);
  };
  use(100_000);
  expect([asked, work.mustWait(worker)]).toEqual([0, false]);
  use(100_000);
  use(100_000);
  expect([asked, work.mustWait(worker), work.mustWait({ spent: 0, spentAt: 0 })]).toEqual([1, true, false]);
  use(300_000);
  expect(work.mustWait({ spent: 0, spentAt: 0 })).toBe(true);
  for (let i = 0; i < 20; i++) work.turn();
  expect(work.recent(worker)).toBeLessThan(1);
  expect(work.isSpent).toBe(false);
});

test('of the connections that wait for a turn, the one that has used least goes first', () => {
  const world = withManyNodes();
  const [greedy, modest] = [world.connect(), world.connect()];
  const { work } = world.replica.pipeline.ctx;
  greedy.send(Buffer.concat(upTo(100).map(list)));
  greedy.deliver();
  work.spend(1_000_000);
  modest.send(list(1));
  modest.deliver();
  const resumed: number[] = [];
  for (const { id, link } of [greedy, modest]) link.flush = () => void resumed.push(id);
  world.step({ kind: 'turn' });
  expect(resumed).toEqual([modest.id, greedy.id]);
});

test('ephemerals that are looked at and not listed count as work', () => {
  const world = new MemoryReplica();
  const client = world.connect();
  for (const i of upTo(100)) client.create(`/e${i}`, { flags: 1 });
  const { work } = world.replica.pipeline.ctx;
  work.turn();
  client.call('getEphemerals', { prefixPath: '/none' });
  expect(work.spent).toBeGreaterThan(100 * costs.path);
});
