// Values and durations of recipes beyond 32 and 53 bits, and lost replies at the boundaries of a version.

import { afterEach, beforeEach, expect, it } from 'vitest';
import { counter } from './counters/counter.ts';
import { ids } from './counters/ids.ts';
import { lease } from './locks/lease.ts';
import type { Message } from './queue/message.ts';
import { queue } from './queue/queue.ts';
import { Stage } from './testing/stage.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(() => stage[Symbol.asyncDispose]());

it.each([
  ['int32', 2n ** 31n - 1n],
  ['int64', 2n ** 63n - 1n],
] as const)('an %s counter refuses to pass %d, and keeps its value', async (format, max) => {
  const count = counter(stage.zk, '/c', { format, initial: max - 1n });
  await count.add(1n);
  await expect(count.add(1n)).rejects.toThrow(RangeError);
  expect(await count.value()).toBe(max);
});

it('a text counter has no end', async () => {
  const count = counter(stage.zk, '/c', { format: 'text', initial: 2n ** 64n - 1n });
  expect((await count.add(1n)).after).toBe(2n ** 64n);
});

it.each([2n ** 31n, 2n ** 32n, 2n ** 53n])('ids pass %d', async (boundary) => {
  const generator = ids(stage.zk, '/i', { first: boundary - 1n, block: 2 });
  const taken = [await generator.next(), await generator.next(), await generator.next()];
  expect(taken).toEqual([boundary - 1n, boundary, boundary + 1n]);
});

it('a lease and the delay of an item may exceed 2^32 ms', async () => {
  const ms = 2 ** 32 + 60_000;
  const held = (await lease(stage.zk, '/l').tryAcquire(ms))!;
  const jobs = queue(stage.zk, '/q');
  await jobs.put('late', { delay: ms });
  await stage.quiesce();
  expect(held.signal.aborted).toBe(false);
  const now = stage.server.clock.wall();
  for (const end of [held.until, (await jobs.peek())[0].due!]) expect(end.getTime() - now).toBeGreaterThan(2 ** 32);
});

it.each([
  [2 ** 31 - 2, 'fulfilled'],
  [-3, 'rejected'],
])('two puts whose replies are lost are stored once, with a receipt at version %d', async (version, first) => {
  const jobs = queue(stage.zk, '/q');
  await jobs.put('creates the receipt');
  stage.setVersion(`/q/producers/${stage.below('/q/producers')[0]}`, version);
  await jobs.put('reads its version');
  const dropLater = async ({ session }: { readonly session: bigint }): Promise<void> => {
    await new Promise((resolve) => stage.after(10, () => resolve(null)));
    stage.server.dropConnection(session);
  };
  stage.server.faults.inject({ op: 'write', when: 'afterApply', do: dropLater });
  const outcomes = await stage.until(Promise.allSettled([jobs.put('a'), jobs.put('b')]));
  // Across -1, the version does not show how many puts were committed.
  expect(outcomes).toMatchObject([
    { status: first, ...(first === 'rejected' && { reason: { ambiguous: true } }) },
    { status: 'fulfilled' },
  ]);
  expect(await jobs.size()).toBe(4);
});

it.each([-2, -1])('a claim whose reply is lost is found again, for an item at version %d', async (version) => {
  const jobs = queue(stage.zk, '/q');
  await jobs.put('job');
  stage.setVersion(`/q/items/${stage.below('/q/items')[0]}`, version);
  const { struck } = stage.server.faults.inject({ op: 'set', when: 'afterApply', do: 'disconnect' });
  const drain = new AbortController();
  const attempts: number[] = [];
  const work = async (message: Message<unknown>): Promise<void> => {
    await message.guard(stage.zk.multi()).commit();
    attempts.push(message.attempts);
    drain.abort();
  };
  await stage.until(Promise.all([struck, jobs.process(work, { drain: drain.signal })]));
  expect([attempts, await jobs.size()]).toEqual([[1], 0]);
});
