// What the calls cost that concern all items of a queue.

import { perms } from '@corral/client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { closeWithFarClients, farClient, roundTripsOf } from '../testing/far-client.ts';
import { Stage } from '../testing/stage.ts';
import { itemBase } from './item.ts';
import { queue } from './queue.ts';
import type { Queue } from './queue.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(() => closeWithFarClients(stage));

const range = (count: number): number[] => Array.from({ length: count }, (_, n) => n);
const valuesOf = (items: readonly { value: unknown }[]): unknown[] => items.map(({ value }) => value);

async function bury(count: number): Promise<void> {
  const jobs = queue<number>(stage.other, '/q', { maxAttempts: 1 });
  await jobs.putAll(range(count));
  const loop = jobs.consume({ concurrency: count });
  for (let left = count; left > 0; left--) await loop.next();
  await loop.return();
}

it('deadLetters, reviveAll and peek take no round trip for each item, and keep the order', async () => {
  await bury(600);
  const jobs = queue<number>((await farClient(stage)).zk, '/q');
  const calls = [
    async () => expect(valuesOf(await jobs.deadLetters())).toEqual(range(600)),
    async () => expect(await jobs.reviveAll()).toBe(600),
    async () => expect(valuesOf(await jobs.peek())).toEqual(range(600)),
  ];
  for (const call of calls)
    expect(await roundTripsOf(stage, call)).toSatisfy((trips: number) => trips > 1 && trips < 20);
});

it('peek reads no more than its limit, but replaces an item that is finished meanwhile', async () => {
  const jobs = queue<number>(stage.zk, '/q');
  const ids = await jobs.addAll(range(10));
  const read: string[] = [];
  stage.server.faults.inject({ op: 'getData', do: async () => void (await queue(stage.other, '/q').cancel(ids[0])) });
  stage.server.on((event) => {
    if (event.type === 'request' && event.op === 'getData' && event.session === stage.zk.session?.id)
      read.push(...event.paths);
  });
  expect(valuesOf(await jobs.peek({ limit: 3 }))).toEqual([1, 2, 3]);
  expect(read).toHaveLength(4);
});

it.each([2, 1000])('size counts only the %d items, beside a node of another program', async (count) => {
  const jobs = queue(stage.zk, '/counted');
  await jobs.putAll(range(count));
  await stage.zk.create('/counted/items/note');
  expect(await jobs.size()).toBe(count);
});

it('size lists no shard again that has not changed, and then takes one round trip', async () => {
  const far = await farClient(stage);
  await queue(stage.zk, '/q', { shards: 3 }).putAll(range(1000));
  const size = async (): Promise<void> => expect(await queue(far.zk, '/q').size()).toBe(1000);
  await stage.until(size());
  const before = far.receivedBytes();
  expect(await roundTripsOf(stage, size)).toBe(1);
  expect(far.receivedBytes() - before).toBeLessThan(1000);
});

it('size notices every change since its last call, also one that keeps the number of nodes', async () => {
  const jobs = queue(stage.zk, '/q');
  await jobs.putAll(range(3));
  const sizes = [await jobs.size()];
  const changes = [
    () =>
      stage.other
        .multi()
        .delete(`/q/items/${stage.below('/q/items')[0]}`)
        .create('/q/items/note')
        .commit(),
    () => queue(stage.other, '/q', { shards: 2 }).put(0),
    () => stage.other.deleteTree('/q/items'),
    () => stage.other.deleteTree('/q'),
  ];
  for (const change of changes) {
    await change();
    sizes.push(await jobs.size());
  }
  expect(sizes).toEqual([3, 2, 3, 1, 0]);
});

it('size needs the permission to read a shard that it has counted before', async () => {
  const jobs = queue(stage.zk, '/q');
  await jobs.put(0);
  await jobs.size();
  await stage.other.setAcl('/q/items', [{ scheme: 'ip', id: '192.0.2.1', perms: perms.all }]);
  await expect(jobs.size()).rejects.toMatchObject({ code: 'NoAuth' });
});

it('size counts again on wiped servers, where other items have the same zxid', async () => {
  const fill = async (count: number): Promise<bigint> => {
    await stage.zk.ensurePath('/q/items');
    while (stage.zk.lastZxid < 50n) await stage.zk.set('/q', '');
    const tx = stage.zk.multi();
    for (let n = 0; n < count; n++) tx.create(`/q/items/_c_${crypto.randomUUID()}-${itemBase(1, 0)}000000000${n}`);
    await tx.commit();
    return (await stage.zk.exists('/q/items'))!.pzxid;
  };
  const pzxid = await fill(2);
  expect(await queue(stage.zk, '/q').size()).toBe(2);
  const renewed = new Promise((resolve) => stage.zk.on('session', resolve));
  await stage.until(Promise.all([stage.server.restart({ wipe: true }), renewed]));
  expect([await fill(5), await queue(stage.zk, '/q').size()]).toEqual([pzxid, 5]);
});

it('reviveAll fills every shard exactly to maxItems, and leaves the rest', async () => {
  await bury(50);
  const jobs = queue<number>(stage.zk, '/q', { shards: 3, maxItems: 15 });
  await expect(jobs.reviveAll()).rejects.toMatchObject({ code: 'QueueFull' });
  expect(range(3).map((n) => stage.below(`/q/items-${n}`).length)).toEqual([15, 15, 15]);
  expect(valuesOf(await jobs.deadLetters())).toEqual([45, 46, 47, 48, 49]);
});

it('two processes revive each dead letter once', async () => {
  await bury(300);
  const ends: Queue<number>[] = [queue(stage.zk, '/q'), queue(stage.other, '/q')];
  const [one, two] = await Promise.all(ends.map((jobs) => jobs.reviveAll()));
  expect([one + two, await ends[0].size()]).toEqual([300, 300]);
});

it('reviveAll counts each dead letter once if the connection breaks with many in flight', async () => {
  await bury(300);
  stage.server.faults.inject({ op: 'multi', when: 'afterApply', do: 'disconnect' });
  const jobs = queue<number>(stage.zk, '/q');
  expect(await stage.until(jobs.reviveAll())).toBe(300);
  expect(valuesOf(await jobs.peek())).toEqual(range(300));
});
