// Waiters that one session adds to a long queue share a listing.

import { afterEach, beforeEach, expect, it } from 'vitest';
import { handoverContendersMin } from '../kernel/handover.ts';
import { Stage } from '../testing/stage.ts';
import { lock } from './lock.ts';
import type { HeldLock } from './lock.ts';

let stage: Stage;
let holder: HeldLock;
let order: number[];
let aborts: AbortController[];
let results: Promise<string>[];
let listings: number;

beforeEach(async () => {
  stage = await Stage.open();
  const { zk, other, server } = stage;
  holder = await lock(other, '/l').acquire();
  for (let n = 0; n < handoverContendersMin; n++) void lock(other, '/l').run(() => undefined);
  await server.clock.settle();
  [order, results, listings] = [[], [], 0];
  server.on((event) => {
    if (event.type === 'request' && event.session === zk.session?.id && event.op === 'getChildren2') listings++;
  });
  aborts = Array.from({ length: 5 }, () => new AbortController());
  for (const [n, { signal }] of aborts.entries()) {
    // Waiter 2 has another session.
    const done = lock(n === 2 ? other : zk, '/l').run(() => `ran ${order.push(n)}`, { signal });
    results.push(done.catch((error: Error) => error.message));
    await server.clock.settle();
  }
});
afterEach(() => stage[Symbol.asyncDispose]());

async function drain() {
  await stage.server.clock.settle();
  expect(order).toEqual([]);
  await holder.release();
  await stage.until(Promise.all(results));
  await stage.quiesce();
  expect([stage.server.watchers(), stage.below('/l')]).toEqual([[], []]);
  return order;
}

it('only the first lists when it joins, and all acquire in order', async () => {
  // Its second getChildren watches its predecessor.
  expect(listings).toBe(2);
  expect(await drain()).toEqual([0, 1, 2, 3, 4]);
});

it.each([0, 1, 4])('waiter %i can give up at once', async (n) => {
  aborts[n].abort();
  expect(await results[n]).toMatch(/aborted/);
  expect(await drain()).toEqual([0, 1, 2, 3, 4].toSpliced(n, 1));
});

it.each(['children', 'exists'] as const)('they keep their places if one %s fails', async (op) => {
  const { hits } = stage.server.faults.inject({ op, session: stage.zk.session!.id, do: { error: 'ThrottledOp' } });
  aborts[0].abort();
  expect(await drain()).toEqual([1, 2, 3, 4]);
  expect(hits).toHaveLength(1);
});

it('they rejoin after the session expires', async () => {
  stage.server.expireSession(stage.zk);
  expect((await drain()).toSorted((a, b) => a - b)).toEqual([0, 1, 2, 3, 4]);
});

it('they fail alike when the client closes', async () => {
  await stage.zk.close();
  for (const n of [0, 4]) expect(await results[n]).toMatch(/^Closing/);
  expect(await drain()).toEqual([2]);
});

it('tryAcquire does not wait for the listing', async () => {
  expect(await lock(stage.zk, '/l').tryAcquire()).toBeNull();
  await drain();
});
