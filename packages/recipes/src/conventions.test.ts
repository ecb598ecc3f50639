// What all recipes do alike with unusual options and nodes.

import { text } from '@corral/client';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import {
  counter,
  election,
  group,
  lease,
  lock,
  openConfig,
  openConfigSet,
  partitions,
  queue,
  rateLimiter,
  services,
  treeCache,
} from './index.ts';
import type { LoopOptions } from './index.ts';
import { Stage } from './testing/stage.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(() => stage[Symbol.asyncDispose]());

test('infinite limits, an overdue delay, shares of tokens and a whole instance are valid', async () => {
  const { zk } = stage;
  expect((await counter(zk, '/n', { attempts: Infinity, format: 'text' }).add(1n)).after).toBe(1n);
  await zk.update('/n', text, () => '2', { attempts: Infinity });
  await zk.watch('/n', { bufferMax: Infinity }).ready;
  await treeCache(zk, '/n', { maxNodes: Infinity }).close();

  await queue(zk, '/q').put(1, { delay: -5 });
  expect(await queue(zk, '/q').peek()).toMatchObject([{ due: null }]);

  await using limiter = rateLimiter(zk, '/r', { limit: 1, interval: 60_000, batch: 0.1 });
  for (const count of [0, 0.5, 0.5]) expect(await limiter.tryAcquire(count)).toBe(true);
  expect(await limiter.tryAcquire(0.5)).toBe(false);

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

test.each([false, true])('every loop follows throwOnAbort: %s', async (throwOnAbort) => {
  const { zk } = stage;
  await zk.create('/c', 'one');
  await queue(zk, '/q').put(1);
  await group(zk, '/g').join('a', null);
  await using single = await openConfig(zk, '/c', text);
  await using several = await openConfigSet(zk, { c: { path: '/c', codec: text } });
  await using cache = treeCache(zk, '/c');
  await using view = services(zk, '/s').of('web');
  const loops: ((options: LoopOptions) => AsyncIterable<unknown>)[] = [
    ...[single, several, cache, view, group(zk, '/g')].map((one) => one.changes.bind(one)),
    (options) => election(zk, '/e').terms(options),
    (options) => election(zk, '/e').observe(options),
    (options) => queue(zk, '/q').consume(options),
    (options) => partitions(zk, '/p', { id: 'a', parts: ['x'], settleDelay: 0 }).assignments(options),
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
