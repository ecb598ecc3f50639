// Callbacks that delete or reenter the lock, term or lease that they run under.

import { perms } from '@corral/client';
import { startServer } from '@corral/testing';
import { describe, expect, test } from 'vitest';
import { counter, election, lease, lock, migrate, once, rwLock, step } from './index.ts';
import { Stage } from './testing/stage.ts';

const runners = {
  lock: (zk, work) => lock(zk, '/job/hold').run(work),
  read: (zk, work) => rwLock(zk, '/job/hold').runRead(work),
  write: (zk, work) => rwLock(zk, '/job/hold').runWrite(work),
  election: (zk, work) => election(zk, '/job/hold').run(work),
};

const nodeOf = (stage) => `/job/hold/${stage.below('/job/hold')[0]}`;
const sleep = (stage, ms) => new Promise((resolve) => stage.after(ms, () => resolve(undefined)));

const deletes = {
  deleteTree: ({ zk }) => zk.deleteTree('/job'),
  'a scope': ({ zk }) => zk.scope('/job').deleteTree('/hold'),
  'a second client': ({ other }) => other.deleteTree('/job'),
  'a transaction': (stage) => stage.zk.multi().delete(nodeOf(stage)).commit(),
  'a delete that loses its reply': async (stage) => {
    stage.server.faults.inject({ op: 'delete', when: 'afterApply', do: 'disconnect' });
    await expect(stage.zk.delete(nodeOf(stage))).rejects.toMatchObject({ ambiguous: true });
    await sleep(stage, 2000);
  },
};

describe.each(Object.entries(runners))('%s', (_, run) => {
  test.each(Object.entries(deletes))('is released when its callback uses %s', async (_name, remove) => {
    await using stage = await Stage.open();
    const reasons = [];
    const work = async (held) => {
      await remove(stage);
      reasons.push(held.signal.reason?.reason);
      expect(() => held.guard(stage.zk.multi())).toThrow('is lost');
    };
    await stage.until(run(stage.zk, work));
    expect(reasons).toEqual(['released']);
  });

  test('stays held after a delete that failed', async () => {
    await using stage = await Stage.open();
    const work = async (held) => {
      await expect(stage.zk.multi().delete(nodeOf(stage)).delete('/missing').commit()).rejects.toThrow('NoNode');
      return await held.verify();
    };
    expect(await stage.until(run(stage.zk, work))).toBe(true);
  });

  test("is released by Keeper's recursive delete", async () => {
    await using server = await startServer({ leaks: 'ignore', config: { 'keeper.extensions': true } });
    const zk = await server.connect();
    const work = (held) => zk.deleteTree('/job').then(() => held.signal.reason.reason);
    expect(await run(zk, work)).toBe('released');
  });

  test('rejects if its own delete interrupts the callback', async () => {
    await using stage = await Stage.open();
    const running = run(stage.zk, ({ signal }) => stage.zk.deleteTree('/job', { signal }));
    await expect(stage.until(running)).rejects.toThrow('its own callback deleted its node');
  });
});

test('a delete by other code on the same client is reported, and the leader backs off', async () => {
  await using stage = await Stage.open();
  const starts = [];
  const errors = [];
  const work = async () => {
    starts.push(stage.server.clock.now());
    await sleep(stage, 100);
  };
  const running = election(stage.zk, '/job/hold').run(work, { onError: (error) => errors.push(error) });
  await stage.server.clock.advance(50);
  await stage.zk.deleteTree('/job');
  await stage.until(running);
  expect(errors).toMatchObject([{ code: 'Lost', reason: 'deleted' }]);
  expect(starts[1] - starts[0]).toBeGreaterThanOrEqual(1100);
});

test.each([
  [
    '/n/lock',
    (zk) => Promise.all([1n, 2n].map((n) => counter(zk, '/n', { attempts: 1 }).add(n))),
    [{ after: 1n }, { after: 3n }],
  ],
  ['/o/locks/k-a', (zk) => once(zk, '/o').do('a', () => ({ done: true })), { done: true }],
  ['/migrations/m/lock', (zk) => migrate(zk, 'm', [step('a', (tx) => tx.create('/a'))]), { steps: ['a'] }],
])('a recipe works inside its own lock %s', async (path, use, result) => {
  await using stage = await Stage.open();
  expect(await stage.until(lock(stage.zk, path).run(() => use(stage.zk)))).toMatchObject(result);
});

test.each([false, true])('once refuses its own key inside its work (idempotent: %s)', async (idempotent) => {
  await using stage = await Stage.open();
  const run = (key, work) => once(stage.zk, '/o').do(key, work, { idempotent });
  const outer = run('a', async () => {
    await expect(run('a', () => 'inner')).rejects.toMatchObject({ code: 'Deadlock' });
    return await run('b', () => 'outer');
  });
  expect(await stage.until(outer)).toBe('outer');
  expect(await run('a', () => 'later')).toBe('outer');
});

test('a released lease can be deleted, and its guard fails on the next one', async () => {
  await using stage = await Stage.open();
  const held = await lease(stage.zk, '/lease').tryAcquire(60_000);
  const late = held.guard(stage.zk.multi());
  await held.release();
  await stage.zk.delete('/lease');
  await lease(stage.zk, '/lease').tryAcquire(60_000);
  await expect(late.commit()).rejects.toThrow('NoNode');
});

test('releasing a lease needs no permission to delete', async () => {
  await using stage = await Stage.open();
  const acl = [{ scheme: 'world', id: 'anyone', perms: perms.read | perms.write | perms.create }];
  const hourly = lease(stage.zk, '/lease', { acl });
  await (await hourly.tryAcquire(60_000)).release();
  expect(await hourly.holder()).toBeNull();
});

test('a released lease can be taken again while the tree is at its limit', async () => {
  await using server = await startServer({ clock: 'virtual', leaks: 'ignore', config: { treeBytesMax: 1_048_576 } });
  const zk = await server.connect();
  const hourly = lease(zk, '/lease');
  await (await hourly.tryAcquire(3_600_000)).release();
  const fill = async (size) => {
    for (;;) await zk.create('/filler-', 'x'.repeat(size), { mode: 'persistentSequential' });
  };
  for (const size of [20_000, 500, 0]) await expect(fill(size)).rejects.toThrow('BadArguments');
  const held = await hourly.tryAcquire(3_600_000);
  await server.clock.advance('10m');
  await held.guard(zk.multi()).commit();
  await held.release();
  expect((await zk.children('/lease')).children).toEqual([]);
});

test('a released lease can be taken again at a hard count quota', async () => {
  await using server = await startServer({ clock: 'virtual', leaks: 'ignore', config: { enforceQuota: true } });
  const zk = await server.connect();
  await zk.create('/q');
  const limits = 'count=-1,bytes=-1=;countHardLimit=3';
  await zk.create('/zookeeper/quota/q/zookeeper_limits', limits, { parents: 'persistent' });
  await zk.create('/zookeeper/quota/q/zookeeper_stats', 'count=0,bytes=0');
  const hourly = lease(zk, '/q/lease');
  await (await hourly.tryAcquire(3_600_000)).release();
  await zk.create('/q/last');
  await expect(zk.create('/q/more')).rejects.toThrow('QuotaExceeded');
  const held = await hourly.tryAcquire(3_600_000);
  await held.guard(zk.multi()).commit();
  await zk.delete('/q/lease');
  await zk.create('/q/lease');
  await expect(held.guard(zk.multi()).commit()).rejects.toThrow('BadVersion');
});
