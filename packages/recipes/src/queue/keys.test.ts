// Keys without an item: when a put replaces them, and what a duplicate costs.

import type { Client } from '@corral/client';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Stage } from '../testing/stage.ts';
import type { Message } from './message.ts';
import { queue } from './queue.ts';
import type { Queue } from './queue.ts';

let stage: Stage;
let jobs: Queue<string>;
let others: Queue<string>;
beforeEach(async () => {
  stage = await Stage.open();
  [jobs, others] = [queue(stage.zk, '/q'), queue(stage.other, '/q')];
  await jobs.putAll([]);
});
afterEach(() => stage[Symbol.asyncDispose]());

const keysUpTo = (count: number): string[] => Array.from({ length: count }, (_, n) => `key${n}`);
const values = async (): Promise<unknown[]> => (await others.peek()).map(({ value }) => value);
const leaveOrphan = (key: string): Promise<unknown> => stage.other.create(`/q/keys/k-${key}`);
const putEach = (to: Queue<string>, keys: readonly string[]): Promise<boolean[]> =>
  stage.until(Promise.all(keys.map((key) => to.put(key, { key }))));

/** The key of the latest put needs no search while its shard is unchanged. */
const changeShard = (): Promise<unknown> => stage.other.multi().create('/q/items/x').delete('/q/items/x').commit();

async function settleNext(settle: (message: Message<string>) => Promise<void>, from = others): Promise<void> {
  for await (const message of from.consume()) return await settle(message);
}

/** Counts the client's requests from now on, by operation, for paths below the shards. */
function requestsOf(zk: Client): Record<'get' | 'exists' | 'children', readonly unknown[]> {
  const hitsOf = (op: 'get' | 'exists' | 'children', path: string): readonly unknown[] =>
    stage.server.faults.inject({ op, path, session: zk.session!.id, times: Infinity, do: () => undefined }).hits;
  return {
    get: hitsOf('get', '/q/items/*'),
    exists: hitsOf('exists', '/q/items/*'),
    children: hitsOf('children', '/q/items'),
  };
}

describe('an orphan key', () => {
  it('is replaced once by racing producers, and goes with its item', async () => {
    const keys = keysUpTo(30);
    await others.put('unrelated');
    for (const key of keys) await leaveOrphan(key);
    const stored = await Promise.all([jobs, others, jobs].map((to) => putEach(to, keys)));
    expect(keys.filter((_, at) => stored.filter((results) => results[at]).length !== 1)).toEqual([]);
    expect((await values()).toSorted()).toEqual([...keys, 'unrelated'].toSorted());
    await stage.until(others.process(() => undefined, { drain: stage.limited(1000) }));
    expect(stage.below('/q/keys')).toEqual([]);
  });

  it('is replaced while workers finish items faster than they can be read', async () => {
    await leaveOrphan('k');
    await others.put('first');
    const turnOver = async (): Promise<void> => {
      await settleNext((message) => message.ack());
      await others.put('next');
    };
    const session = stage.zk.session!.id;
    stage.server.faults.inject({ op: 'get', path: '/q/items/*', session, times: Infinity, do: turnOver });
    expect(await stage.until(jobs.put('new', { key: 'k' }))).toBe(true);
  });

  it('is not mistaken for a later key, after it was deleted with its queue', async () => {
    await leaveOrphan('k');
    const overtake = async (): Promise<void> => {
      await stage.other.deleteTree('/q');
      await others.put('later', { key: 'k' });
    };
    stage.server.faults.inject({ op: 'delete', path: '/q/keys/*', session: stage.zk.session!.id, do: overtake });
    expect(await stage.until(jobs.put('slow', { key: 'k' }))).toBe(false);
    expect(await values()).toEqual(['later']);
  });
});

describe('the key of a queued item', () => {
  it.each([1, 3, 30])('holds while the item is renamed before each of %d reads', async (times) => {
    const retrying = queue<string>(stage.other, '/q', { maxAttempts: 100 });
    const rename = (): Promise<void> => settleNext((message) => message.nack({ delay: 1 }), retrying);
    await others.put('old', { key: 'k' });
    await changeShard();
    stage.server.faults.inject({ op: 'get', path: '/q/items/*', session: stage.zk.session!.id, times, do: rename });
    expect(await stage.until(jobs.put('new', { key: 'k' }))).toBe(false);
  });

  it('holds in a shard that this producer does not use', async () => {
    await queue(stage.other, '/q', { shards: 4 }).put('old', { key: 'k' });
    expect(await jobs.put('new', { key: 'k' })).toBe(false);
  });

  it('holds if the item or its shard cannot be read', async () => {
    await others.put('old', { key: 'k' });
    await changeShard();
    for (const path of [`/q/items/${stage.below('/q/items')[0]}`, '/q/items']) {
      stage.server.faults.inject({ op: ['get', 'children'], path, times: Infinity, do: { error: 'NoAuth' } });
      expect(await jobs.put('new', { key: 'k' })).toBe(false);
    }
  });

  it('holds if a restore gives it to an item that was read without one', async () => {
    await others.put('old');
    await leaveOrphan('other');
    await jobs.put('reads all items', { key: 'other' });
    await stage.other.set(`/q/items/${(await others.peek())[0].name}`, '{"attempts":0,"key":"k"}\n"old"');
    await leaveOrphan('k');
    expect(await jobs.put('new', { key: 'k' })).toBe(false);
  });
});

describe('duplicates', () => {
  const keys = keysUpTo(256);

  it("of the client's own puts cost one more request", async () => {
    await putEach(jobs, keys);
    const { get, exists, children } = requestsOf(stage.zk);
    expect(await putEach(queue(stage.zk, '/q'), keys)).not.toContain(true);
    expect([get.length, exists.length, children.length]).toEqual([0, 256, 0]);
  });

  it('of a second scheduler need no listing', async () => {
    const { get, children } = requestsOf(stage.zk);
    for (const key of keysUpTo(20)) {
      await others.put(key, { key });
      expect(await jobs.put(key, { key })).toBe(false);
    }
    expect({ payloads: get.length, listings: children.length }).toEqual({ payloads: 0, listings: 0 });
  });

  it('of an item that is finished meanwhile read no others', async () => {
    await putEach(others, keys);
    const finish = (): Promise<void> => settleNext((message) => message.ack());
    const { get } = requestsOf(stage.zk);
    stage.server.faults.inject({ op: 'children', path: '/q', session: stage.zk.session!.id, do: finish });
    expect(await stage.until(jobs.put('again', { key: 'key0' }))).toBe(false);
    expect(get).toHaveLength(0);
  });

  it("of another client's puts read one payload each, and share a listing", async () => {
    await putEach(others, keys);
    await changeShard();
    const { get, exists, children } = requestsOf(stage.zk);
    expect(await jobs.put('again', { key: 'key200' })).toBe(false);
    expect(get).toHaveLength(1);
    expect(exists.length).toBeLessThanOrEqual(9);
    for (const key of keys.slice(0, 20)) expect(await jobs.put('again', { key })).toBe(false);
    expect(await putEach(jobs, keys)).not.toContain(true);
    expect([get.length, children.length]).toEqual([256, 1]);
  });

  it('of a retried item read the retried items first', async () => {
    await putEach(others, keys);
    await settleNext((message) => message.nack({ delay: 1000 }));
    const { get } = requestsOf(stage.zk);
    expect(await jobs.put('again', { key: 'key0' })).toBe(false);
    expect(get.length).toBeLessThanOrEqual(50);
  });
});
