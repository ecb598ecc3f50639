// The client and the recipes on nodes whose versions pass 2^31 and -1, and whose sequence numbers end.

import { json, text } from '@corral/client';
import type { Client } from '@corral/client';
import { counter, doubleBarrier, lease, lock, openConfig, openConfigSet, queue, rateLimiter } from '@corral/recipes';
import type { Message, Queue } from '@corral/recipes';
import { describe, expect, test } from 'vitest';
import { sampled } from '../../harness/tier.ts';
import { atVersions, intMax, serverWithNodes } from './old-nodes.ts';

const versions = [intMax - 1, -3, -2, -1];
const codec = json<number>();
const item = '_c_00000000-0000-4000-8000-000000000000-100-0000000000000-0000000000';
const job = (attempts: number): string => `{"attempts":${attempts}}\njob`;

const nodes = {
  ...atVersions(versions, {
    '/update': { data: '0' },
    '/raced': { data: '0' },
    '/config': { data: '0' },
    '/changed': { data: '0' },
    '/kept': { data: '7' },
    '/limit': {},
    '/counter': {},
    '/counter/marks': { data: '0 id' },
    '/lease': {},
    '/barrier': {},
    '/claims': {},
    '/claims/items': { sequence: 1 },
    [`/claims/items/${item}`]: { data: job(0) },
    '/letters': {},
    '/letters/dead': {},
    '/letters/items': { sequence: 2 },
    [`/letters/items/${item}`]: { data: job(5) },
    [`/letters/dead/${item.replace(/0$/, '1')}`]: { data: job(5) },
  }),
  '/queue': {},
  '/queue/items': { sequence: intMax - 2 },
  '/shards': {},
  '/shards/items-0': { sequence: intMax },
  '/shards/items-1': { sequence: intMax },
  '/lock': { sequence: intMax },
};

/** Settles this many deliveries, by default with `ack`, and returns their values. */
async function take(
  from: Queue<string>,
  count: number,
  settle = (message: Message<string>): Promise<void> => message.ack(),
): Promise<string[]> {
  const values: string[] = [];
  for await (const message of from.consume()) {
    await settle(message);
    if (values.push(message.value) === count) break;
  }
  return values;
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, n) => `job ${n}`);

describe.each(sampled(['corral', 'apache', 'apache310', 'apache38'], 2))('on %s', (kind) => {
  const shared = serverWithNodes(kind, nodes);

  describe.each(versions)('from version %d', (version) => {
    const scoped = (): Client => shared.zk.scope(`/${version}`);

    test('update goes on', async () => {
      const zk = scoped();
      for (let n = 1; n <= 4; n++) {
        const { data, stat } = await zk.update('/update', codec, (count) => count + 1);
        expect([data, stat]).toEqual([n, await zk.exists('/update')]);
      }
    });

    test('update overwrites no concurrent write', async () => {
      const zk = scoped();
      const raced = async (count: number): Promise<number> => {
        await zk.set('/raced', String(count + 1));
        return 100;
      };
      for (let n = 0; n < 4; n++) {
        const expected = (await zk.exists('/raced'))!.version;
        const refusal = { name: 'BadVersionError', op: 'setData', path: '/raced', expected, ambiguous: false };
        await expect(zk.update('/raced', codec, raced, { attempts: 1 })).rejects.toMatchObject(refusal);
      }
      expect(await zk.getText('/raced')).toBe('4');
    });

    test('a configuration and a set of them go on', async () => {
      const zk = scoped();
      await using config = await openConfig(zk, '/config', codec);
      await using set = await openConfigSet(zk, { a: { path: '/changed', codec }, b: { path: '/kept', codec } });
      for (let n = 1; n <= 4; n++) {
        expect(await config.update((count) => count + 1)).toBe(n);
        expect(await set.update(({ a }) => ({ a: a + 1 }))).toEqual({ a: n, b: 7 });
      }
      expect(await zk.getText('/kept')).toBe('7');
    });

    test('a counter and a rate limiter count competing calls', async () => {
      const zk = scoped();
      await Promise.all(numbered(6).map(() => counter(zk, '/counter').add(1n)));
      expect(await counter(zk, '/counter').value()).toBe(6n);
      const limited = () => rateLimiter(zk, '/limit', { limit: 4, interval: 86_400_000, batch: 1 }).tryAcquire();
      expect((await Promise.all(numbered(6).map(limited))).filter(Boolean)).toHaveLength(4);
    });

    test('a lease is renewed, and guards only its last term', async () => {
      const zk = scoped();
      const mine = lease(zk, '/lease');
      let held = (await mine.tryAcquire(600_000))!;
      for (let n = 0; n < 4; n++) {
        await held.guard(zk.multi()).commit();
        const stale = held.guard(zk.multi());
        held = (await mine.tryAcquire(600_000))!;
        await expect(stale.commit()).rejects.toMatchObject({ code: 'BadVersion' });
      }
      await held.release();
      expect(await mine.holder()).toBeNull();
    });

    test('a double barrier counts its rounds', async () => {
      const zk = scoped();
      const party = async () => (await doubleBarrier(zk, '/barrier', { parties: 2 }).enter()).leave();
      for (let n = 0; n < 4; n++) await Promise.all([party(), party()]);
      expect(await zk.getText('/barrier')).toBe('4');
    });

    test("a queue's item is delivered, and guards only its last delivery", async () => {
      const zk = scoped();
      const jobs = queue(zk, '/claims', { codec: text });
      let stale: { commit(): Promise<unknown> } | undefined;
      await take(jobs, 4, async (message) => {
        await message.guard(zk.multi()).commit();
        if (stale) await expect(stale.commit()).rejects.toMatchObject({ code: 'BadVersion' });
        stale = message.guard(zk.multi());
        await (message.attempts < 4 ? message.nack() : message.ack());
      });
      expect(await jobs.size()).toBe(0);
    });

    test("a queue's item becomes a dead letter, and another is revived", async () => {
      const jobs = queue(scoped(), '/letters', { codec: text });
      expect(await jobs.reviveAll()).toBe(1);
      expect(await take(jobs, 1)).toEqual(['job']);
      expect(await jobs.deadLetters()).toMatchObject([{ name: item }]);
    });
  });

  test('a version of -1 from the caller is refused', async () => {
    await expect(shared.zk.set('/lock', '', { version: -1 })).rejects.toThrow(TypeError);
  });

  test.each([
    ['/queue', 1],
    ['/shards', 2],
  ])('%s keeps its order after its last sequence number', async (path, shards) => {
    const jobs = queue(shared.zk, path, { codec: text, shards });
    const values = numbered(24);
    for (let at = 0; at < values.length; at += 6) {
      await jobs.putAll(values.slice(at, at + 4));
      await jobs.put(values[at + 4]);
      await jobs.put(values[at + 5]);
    }
    expect((await jobs.peek()).map(({ value }) => value)).toEqual(values);
    expect(await take(jobs, values.length)).toEqual(values);
  });

  test('a lock refuses all contenders after its last sequence number, also those that come together', async () => {
    const attempts = await Promise.allSettled(numbered(20).map(() => lock(shared.zk, '/lock').tryAcquire()));
    for (const attempt of attempts)
      expect(attempt).toMatchObject({ reason: { message: expect.stringContaining('used up') as string } });
  });
});
