// A lock with many waiters is handed over without a listing, and only by its holder.

import { afterEach, beforeEach, expect, it } from 'vitest';
import { handoverContendersMin } from '../kernel/handover.ts';
import { Stage } from '../testing/stage.ts';
import { lock } from './lock.ts';
import type { HeldLock } from './lock.ts';

let stage: Stage;
/** The holder and two waiters, who all joined a long queue. */
let holder: HeldLock;
let second: Promise<HeldLock>;
let third: Promise<HeldLock>;
let nodes: string[];

beforeEach(async () => {
  stage = await Stage.open();
  const { zk, other, server, signal } = stage;
  const first = await lock(other, '/l').acquire();
  for (let n = 0; n < handoverContendersMin; n++) void lock(other, '/l').run(() => undefined);
  const holding = lock(other, '/l').acquire();
  await server.clock.settle();
  second = lock(zk, '/l').acquire({ signal });
  third = lock(await server.connect(), '/l').acquire();
  for (const waiting of [second, third]) waiting.catch(() => undefined);
  await server.clock.settle();
  await first.release();
  holder = await holding;
  nodes = (await lock(zk, '/l').contenders()).map(({ node }) => `/l/${node}`);
});
afterEach(() => stage[Symbol.asyncDispose]());

it('needs no listing, and leaves no watch', async () => {
  const { hits } = stage.server.faults.inject({ op: 'children', path: '/l', do: () => undefined });
  await holder.release();
  await (await second).release();
  await (await third).release();
  expect([hits, stage.server.watchers(), stage.below('/l')]).toEqual([[], [], []]);
});

it.each([false, true])('is not granted when a waiter gives up (its node was written to: %s)', async (isWritten) => {
  if (isWritten) void stage.zk.set(nodes[1], '');
  stage.controller.abort();
  await stage.quiesce();
  expect(await Promise.race([third, Promise.resolve('waits')])).toBe('waits');
  await holder.release();
  expect((await third).state).toBe('held');
});

it.each([true, false])('is not granted to a waiter whose node was deleted (long before: %s)', async (isEarly) => {
  void stage.other.delete(nodes[1]);
  if (isEarly) await stage.quiesce();
  await holder.release();
  await expect(second).rejects.toMatchObject({ code: 'Lost', reason: 'deleted' });
  expect((await third).state).toBe('held');
});

it.each([
  { op: 'set', do: { error: 'NoAuth' } },
  { op: 'set', do: 'disconnect' },
  { op: 'set', when: 'afterApply', do: 'disconnect' },
  { op: 'set', do: 'expire' },
  { op: 'watchEvent', times: 2, do: 'disconnect' },
] as const)('reaches the next waiter after the fault %o', async (fault) => {
  const { hits } = stage.server.faults.inject(fault);
  await stage.until(holder.release());
  expect((await stage.until(second)).state).toBe('held');
  expect(hits).not.toEqual([]);
});
