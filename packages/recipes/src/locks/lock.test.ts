// The behavior of a lock without faults: exclusion, re-entrance, and the information for other processes.

import { AsyncResource } from 'node:async_hooks';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DeadlockError, LostError } from '../kernel/errors.ts';
import { setAsyncStorage } from '../kernel/reentrancy.ts';
import { Stage } from '../testing/stage.ts';
import { lockAll } from './lock-all.ts';
import { lock } from './lock.ts';
import { rwLock } from './rw-lock.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(() => stage[Symbol.asyncDispose]());

describe('a lock', () => {
  it('is reentrant through run, and released once', async () => {
    const { zk, other } = stage;
    await lock(zk, '/l').run(async (outer) => {
      await lock(zk, '/l').run((inner) => expect(inner).toBe(outer));
      expect(await lock(other, '/l').tryAcquire()).toBeNull();
      // The same node through another scope.
      await lock(zk.scope('/l'), '/').run((inner) => expect(inner).toBe(outer));
    });
    expect(stage.below('/l')).toEqual([]);
  });

  it('throws DeadlockError when its holder acquires it again', async () => {
    const { zk } = stage;
    await lock(zk, '/l').run(async () => {
      await expect(lock(zk, '/l').acquire()).rejects.toBeInstanceOf(DeadlockError);
      await expect(lock(zk, '/l').tryAcquire()).rejects.toBeInstanceOf(DeadlockError);
    });
  });

  it('is not entered again once it is lost', async () => {
    const { zk } = stage;
    const deleteFromOutside = AsyncResource.bind((path) => stage.other.delete(path));
    const outer = lock(zk, '/l').run(async (held) => {
      await deleteFromOutside(held.path);
      await stage.server.clock.settle();
      await expect(lock(zk, '/l').run(() => expect.unreachable())).rejects.toBeInstanceOf(LostError);
    });
    await expect(outer).rejects.toBeInstanceOf(LostError);
  });

  it('works where there is no AsyncLocalStorage', async () => {
    setAsyncStorage(null);
    try {
      expect(await lock(stage.zk, '/l').run(() => 'done')).toBe('done');
    } finally {
      setAsyncStorage(undefined);
    }
  });

  it('lists its contenders, and signals a revoke request', async () => {
    const { zk, other } = stage;
    const held = await lock(zk, '/l', { id: 'first', data: { role: 'api' } }).acquire();
    const waiting = lock(other, '/l', { id: 'second' }).acquire();
    await stage.server.clock.settle();
    expect((await lock(other, '/l').contenders()).map(({ id, data }) => [id, data])).toEqual([
      ['first', { role: 'api' }],
      ['second', undefined],
    ]);
    expect(await lock(other, '/l').requestRevoke()).toBe(true);
    await stage.server.clock.settle();
    expect(held.revokeRequested.aborted).toBe(true);
    // A revoke request does not release the lock.
    await held.guard(zk.multi().create('/x')).commit();
    await held.release();
    await (await waiting).release();
    expect(await lock(other, '/l').requestRevoke()).toBe(false);
  });

  it('keeps one deadline however often it is woken', async () => {
    const { zk, other } = stage;
    const held = await lock(other, '/l').acquire();
    const failure = lock(zk, '/l')
      .acquire({ signal: stage.limited(5000) })
      .catch((error: unknown) => error);
    for (let at = 1000; at < 5000; at += 1000) stage.after(at, () => other.set(held.path, String(at)));
    const begin = stage.server.clock.now();
    expect(await stage.until(failure)).toMatchObject({ name: 'TimeoutError' });
    expect(stage.server.clock.now() - begin).toBe(5000);
    await held.release();
  });

  it('pipelines create and getChildren, and needs one read after a wake-up', async () => {
    const { zk, other, server } = stage;
    const asked: string[] = [];
    server.on((event) => {
      if (event.type === 'request' && event.session === zk.session!.id) asked.push(event.op);
    });
    const held = await lock(other, '/l').acquire();
    const answer = server.faults.inject({ op: 'create', when: 'afterApply', session: zk.session!.id, do: 'hold' });
    const waiting = lock(zk, '/l').acquire();
    await server.clock.settle();
    expect(asked.filter((op) => op !== 'ping')).toEqual(['create2', 'getChildren2']);
    answer.release();
    await server.clock.settle();
    asked.length = 0;
    const watch = server.faults.inject({ op: 'exists', session: zk.session!.id, do: 'hold' });
    await held.release();
    const next = await stage.until(waiting);
    expect(asked).toEqual(['getChildren2', 'exists']);
    watch.release();
    await next.release();
  });

  it('takes one round trip to acquire and one to release without contention', async () => {
    const { zk, server } = stage;
    await zk.create('/l');
    const asked: string[] = [];
    server.on((event) => {
      if (event.type === 'request' && event.session === zk.session!.id) asked.push(event.op);
    });
    const watch = server.faults.inject({ op: 'exists', session: zk.session!.id, do: 'hold' });
    const held = await lock(zk, '/l').acquire();
    const before = zk.stats().requests;
    const released = held.release();
    // The delete is sent at once, although the read that sets the watch has no reply yet.
    expect(zk.stats().requests).toBe(before + 1);
    await watch.struck;
    watch.release();
    await released;
    expect(asked).toEqual(['create2', 'getChildren2', 'exists', 'delete']);
  });

  it('sets no watch for a waiter that releases at once', async () => {
    const { zk, other, server } = stage;
    const held = await lock(other, '/l').acquire();
    const done = lock(zk, '/l').run(() => undefined);
    await server.clock.settle();
    const before = zk.stats().requests;
    await held.release();
    await done;
    await server.clock.settle();
    expect(zk.stats().requests).toBe(before + 2);
  });

  it('keeps the first abort reason, even if its signal is read later', async () => {
    const { zk, other, server } = stage;
    const held = await lock(zk, '/l').acquire();
    await other.delete(held.path);
    await server.clock.settle();
    await held.release();
    const { signal } = held;
    expect(signal.reason).toMatchObject({ code: 'Lost', reason: 'deleted' });
    expect(held.signal).toBe(signal);
    expect(() => held.throwIfLost()).toThrow(signal.reason);
  });

  it('detects a revoke request that an ACL hid for a while', async () => {
    const { zk, other, server } = stage;
    const held = await lock(zk, '/l').acquire();
    server.faults.inject({ op: 'get', session: zk.session!.id, times: 3, do: { error: 'NoAuth' } });
    await lock(other, '/l').requestRevoke();
    await server.clock.advance(2000);
    expect(held.revokeRequested.aborted).toBe(true);
    await held.release();
  });

  it('shares its queue with nodes of Curator and kazoo', async () => {
    const { zk, other } = stage;
    await other.create('/l/_c_0a4be0bd-9a4a-4c0f-8a6e-0123456789ab-lock-', '10.0.0.1', {
      mode: 'ephemeralSequential',
      parents: 'container',
    });
    expect(await lock(zk, '/l').tryAcquire()).toBeNull();
    expect((await lock(zk, '/l').contenders())[0].id).toBe('10.0.0.1');
    const kazoo = await other.create('/k/0a4be0bd9a4a4c0f8a6e0123456789ab__lock__', 'host', {
      mode: 'ephemeralSequential',
      parents: 'container',
    });
    expect(await lock(zk, '/k', { names: 'kazoo' }).tryAcquire()).toBeNull();
    await other.delete(kazoo.path);
    const held = await lock(zk, '/k', { names: 'kazoo' }).acquire();
    expect(held.path).toMatch(/__lock__0000000002$/);
    await held.release();
  });

  it('in lockAll is acquired with all others or not at all, in any order', async () => {
    const { zk, other } = stage;
    const both = await Promise.all(
      [
        [zk, ['/a', '/b', '/a']],
        [other, ['/b', '/a']],
      ].map(async ([client, paths]) => {
        const held = await lockAll(client as typeof zk, paths as string[]);
        await held.guard((client as typeof zk).multi().check('/a', 'any')).commit();
        const token = held.tokenOf('/b');
        await held.release();
        return token;
      }),
    );
    expect(new Set(both).size).toBe(2);
    const blocker = await lock(other, '/b').acquire();
    await expect(stage.until(lockAll(zk, ['/a', '/b'], { signal: stage.limited(1000) }))).rejects.toMatchObject({
      name: 'TimeoutError',
    });
    expect(stage.below('/a')).toEqual([]);
    await blocker.release();
  });
});

describe('several locks at once', () => {
  it('are lost with any one of them, and guard with all', async () => {
    const { zk, other } = stage;
    await using all = await lockAll(zk, ['/a', '/b', '/c']);
    const guarded = all.guard(zk.multi().create('/value'));
    all.throwIfLost();
    const [{ node }] = await lock(other, '/b').contenders();
    await other.delete(`/b/${node}`);
    await expect(guarded.commit()).rejects.toMatchObject({ code: 'NoNode' });
    await stage.server.clock.settle();
    expect(all.signal.reason).toBeInstanceOf(LostError);
    expect(() => all.throwIfLost()).toThrow(LostError);
    expect(() => all.guard(zk.multi())).toThrow(LostError);
    expect(() => all.tokenOf('/d')).toThrow(TypeError);
  });

  it('are not handed out when one was lost while the others were waited for', async () => {
    const { zk, other } = stage;
    const blocker = await lock(other, '/b').acquire();
    const failure = lockAll(zk, ['/a', '/b']).catch((error: unknown) => error);
    await stage.server.clock.settle();
    const [{ node }] = await lock(other, '/a').contenders();
    await other.delete(`/a/${node}`);
    await blocker.release();
    expect(await stage.until(failure)).toBeInstanceOf(LostError);
    expect([stage.below('/a'), stage.below('/b')]).toEqual([[], []]);
  });
});

describe('a read/write lock', () => {
  it('lets readers share, and none overtake a writer that waits', async () => {
    const { zk, other } = stage;
    const [a, b] = [await rwLock(zk, '/rw').acquireRead(), await rwLock(other, '/rw').acquireRead()];
    const writing = rwLock(zk, '/rw').acquireWrite();
    await stage.server.clock.settle();
    expect(await rwLock(other, '/rw').tryAcquireRead()).toBeNull();
    await a.release();
    await b.release();
    const write = await writing;
    expect(await rwLock(other, '/rw').tryAcquireWrite()).toBeNull();
    await write.release();
  });

  it('allows runRead inside runWrite, but not the reverse', async () => {
    const rw = rwLock(stage.zk, '/rw');
    await rw.runWrite((outer) => rw.runRead((inner) => expect(inner).toBe(outer)));
    await rw.runRead(() => expect(rw.runWrite(() => undefined)).rejects.toBeInstanceOf(DeadlockError));
  });
});

it('a lock is lost at once when its client begins to close, and says why', async () => {
  const { zk } = stage;
  const held = await lock(zk, '/l').acquire();
  const waits = lock(zk, '/l2').acquire();
  await (await lock(stage.other, '/l2').tryAcquire())?.release();
  const closed = zk.close();
  expect(held.signal.aborted).toBe(true);
  expect(() => held.throwIfLost()).toThrow('its client was closed');
  await Promise.allSettled([stage.until(closed), waits]);
  await expect(lock(zk, '/l').acquire()).rejects.toMatchObject({ code: 'Closing' });
});
