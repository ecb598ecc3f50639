// The deprecated names and the option values of earlier releases keep working.
/* oxlint-disable typescript/no-deprecated -- these are the deprecated names */

import { text } from '@corral/client';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import {
  config,
  configSet,
  counter,
  election,
  group,
  lease,
  lock,
  lockAll,
  partitions,
  queue,
  rateLimiter,
  rwLock,
  services,
  treeCache,
} from './index.ts';
import type { LoopOptions } from './index.ts';
import { Stage } from './testing/stage.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(() => stage[Symbol.asyncDispose]());

test('earlier names of holds take the same locks', async () => {
  const { zk, other } = stage;
  await using held = await lock(zk, '/l').tryLock();
  expect(held?.state).toBe('held');
  expect(await lock(other, '/l').tryAcquire()).toBeNull();

  await using writer = await rwLock(zk, '/rw').write();
  expect(writer.state).toBe('held');
  expect([await rwLock(other, '/rw').tryRead(), await rwLock(other, '/rw').tryWrite()]).toEqual([null, null]);
  await writer.release();
  await using reader = await rwLock(other, '/rw').read();
  expect(reader.state).toBe('held');

  const leased = await lease(zk, '/lease', { id: 'first' }).acquire(60_000);
  leased?.throwIfOver();
  expect(await lease(other, '/lease', { id: 'second' }).tryAcquire(60_000)).toBeNull();

  await using term = await election(zk, '/e').campaign();
  expect(term.number).toBe(term.token);
  await using all = await lockAll(zk, ['/a', '/b']);
  expect(all.token('/a')).toBe(all.tokenOf('/a'));

  await using limit = rateLimiter(zk, '/limit', { limit: 2, interval: 60_000, batch: 1 });
  await limit.take();
  expect([await limit.tryTake(), await limit.tryTake()]).toEqual([true, false]);
});

test('earlier names of shared state read the same nodes', async () => {
  const { zk } = stage;
  await zk.create('/c', 'one');
  await using single = await config(zk, '/c', text);
  await using several = await configSet(zk, { c: { path: '/c', codec: text } });
  await using cache = treeCache(zk, '/c');
  await cache.whenReady();
  expect([single.value, several.values.c, cache.size]).toEqual(['one', 'one', 1]);
  const [read] = await zk.read().get('/c').commit();
  expect(read).toMatchObject({ ok: true, value: { stat: { version: 0 } } });
});

test('values that earlier releases accepted are valid', async () => {
  const { zk } = stage;
  expect((await counter(zk, '/n', { attempts: Infinity, format: 'text' }).add(1n)).after).toBe(1n);
  await zk.update('/n', text, () => '2', { attempts: Infinity });
  await zk.watch('/n', { bufferMax: Infinity }).ready;
  await treeCache(zk, '/n', { maxNodes: Infinity }).close();

  await queue(zk, '/q').put(1, { delay: -5 });
  expect(await queue(zk, '/q').peek()).toMatchObject([{ due: null }]);

  await using limiter = rateLimiter(zk, '/r', { limit: 1, perMs: 60_000, batch: 0.1 });
  for (const count of [0, 0.5, 0.5]) expect(await limiter.tryTake(count)).toBe(true);
  expect(await limiter.tryTake(0.5)).toBe(false);

  await using web = await services(zk, '/s').register({ name: 'web', port: 80 });
  await web.update({ ...web.instance, port: 81 } as never);
  expect(web.instance.port).toBe(81);
  await expect(web.update({ id: 'other' } as never)).rejects.toThrow(TypeError);
});

test('a recipe that ignores a signal warns once, and still works', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const options = { acl: 'open', signal: AbortSignal.abort() } as const;
  await lock(stage.zk, '/l').run(() => undefined, { signal: stage.signal });
  expect(warn).not.toHaveBeenCalled();

  for (let round = 0; round < 2; round++) expect(await lock(stage.zk, '/l', options).run(() => 'held')).toBe('held');
  await (await services(stage.zk, '/s', options).register({ name: 'web' })).close();
  expect(warn.mock.calls).toEqual([
    [expect.stringContaining('a lock ignores the option "signal"')],
    [expect.stringContaining('services ignores the option "signal"')],
  ]);
});

test('both names of an option must agree', () => {
  expect(() => rateLimiter(stage.zk, '/r', { limit: 1, perMs: 1, interval: 2 })).toThrow('perMs and interval differ');
});

test.each([false, true])('every loop follows throwOnAbort: %s', async (throwOnAbort) => {
  const { zk } = stage;
  await zk.create('/c', 'one');
  await queue(zk, '/q').put(1);
  await group(zk, '/g').join('a', null);
  await using single = await config(zk, '/c', text);
  await using several = await configSet(zk, { c: { path: '/c', codec: text } });
  await using cache = treeCache(zk, '/c');
  await using view = services(zk, '/s').of('web');
  const loops: ((options: LoopOptions) => AsyncIterable<unknown>)[] = [
    ...[single, several, cache, view, group(zk, '/g')].map((one) => one.changes.bind(one)),
    (options) => election(zk, '/e').terms(options),
    (options) => election(zk, '/e').observe(options),
    (options) => queue(zk, '/q').consume(options),
    (options) => partitions(zk, '/p', { id: 'a', parts: ['x'], settleMs: 0 }).assignments(options),
  ];
  for (const [at, loop] of loops.entries()) {
    const stop = new AbortController();
    const run = async (): Promise<void> => {
      for await (const cause of loop({ signal: stop.signal, throwOnAbort })) stop.abort(new Error('stop', { cause }));
    };
    expect(await stage.until(run()).catch((error: unknown) => error), `loop ${at}`).toBe(
      throwOnAbort ? stop.signal.reason : undefined,
    );
  }
});

test('nodes of a later release: unknown fields are ignored, and another format is rejected', async () => {
  const { zk } = stage;
  const fields = { holder: 'a', ms: 3_600_000, tokens: 1, at: 0, zone: 'b' };
  await zk.create('/one', JSON.stringify({ ...fields, format: 1 }));
  await zk.create('/two', JSON.stringify({ ...fields, format: 2 }));
  expect((await lease(zk, '/one').holder())?.id).toBe('a');
  await expect(lease(zk, '/two').holder()).rejects.toThrow('/two has format 2');
  await using limiter = rateLimiter(zk, '/two', { limit: 1, interval: 1 });
  await expect(limiter.acquire()).rejects.toThrow('/two has format 2');
});
