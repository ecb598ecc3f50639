// A queue at the end of its sequence numbers.

import { afterEach, beforeEach, expect, it } from 'vitest';
import { sequenceMax } from '../kernel/sequence.ts';
import { Stage } from '../testing/stage.ts';
import { captureWarnings } from '../testing/warnings.ts';
import type { Message } from './message.ts';
import { queue } from './queue.ts';
import type { Queue, QueueOptions } from './queue.ts';

let stage: Stage;
let warnings: string[];
beforeEach(async () => {
  stage = await Stage.open();
  warnings = captureWarnings();
});
afterEach(() => stage[Symbol.asyncDispose]());

/** `next` has the next number of each shard. */
async function queueFrom(next: readonly number[], options: QueueOptions<number> = {}): Promise<Queue<number>> {
  for (const [shard, sequence] of next.entries()) {
    const dir = next.length === 1 ? '/q/items' : `/q/items-${shard}`;
    await stage.other.ensurePath(dir);
    stage.server.setSequence(dir, sequence);
  }
  return queue(stage.zk, '/q', { ...options, shards: next.length });
}

async function take(
  from: Queue<number>,
  count: number,
  settle = (message: Message<number>): Promise<void> => message.ack(),
): Promise<number[]> {
  const values: number[] = [];
  for await (const message of from.consume({ signal: stage.limited(60_000) })) {
    await settle(message);
    if (values.push(message.value) === count) break;
  }
  return values;
}

const range = (count: number, first = 0): number[] => Array.from({ length: count }, (_, n) => first + n);

it.each([[[sequenceMax - 3]], [[sequenceMax, sequenceMax, sequenceMax]], [[-(2 ** 31)]], [[-(2 ** 30) - 3]]])(
  'a running worker and a later one get the items in order, from the numbers %j',
  async (next) => {
    const jobs = await queueFrom(next);
    const running = take(jobs, 250);
    for (let first = 0; first < 500; first += 10) {
      await jobs.putAll(range(9, first));
      await jobs.put(first + 9);
    }
    expect(await stage.until(running)).toEqual(range(250));
    expect(await stage.until(take(jobs, 250))).toEqual(range(250, 250));
  },
);

it('puts that overlap keep the order in which they were sent', async () => {
  const jobs = await queueFrom([sequenceMax]);
  await jobs.put(0);
  for (const first of [1, 11]) await Promise.all(range(10, first).map((value) => jobs.put(value)));
  expect(await take(jobs, 21)).toEqual(range(21));
});

it('priorities come first, and delayed items keep their order', async () => {
  const jobs = await queueFrom([sequenceMax - 1]);
  for (const value of range(5, 10)) await jobs.put(value, { delay: 5000 });
  for (const value of range(5, 5)) await jobs.put(value);
  for (const value of range(5)) await jobs.put(value, { priority: 1 });
  expect(await take(jobs, 10)).toEqual(range(10));
  await stage.server.clock.advance('6s');
  expect(await stage.until(take(jobs, 5))).toEqual(range(5, 10));
});

it('a returned item keeps its place, and a postponed one goes to the end', async () => {
  const jobs = await queueFrom([sequenceMax]);
  for (const value of range(4)) await jobs.put(value);
  const settle = (message: Message<number>): Promise<void> => {
    if (message.attempts > 1 || message.value > 1) return message.ack();
    return message.nack({ delay: message.value === 0 ? 0 : 1000 });
  };
  expect(await stage.until(take(jobs, 6, settle))).toEqual([0, 0, 1, 2, 3, 1]);
});

it('dead letters are listed and revived in order', async () => {
  const jobs = await queueFrom([sequenceMax - 1], { maxAttempts: 1 });
  await jobs.putAll(range(4));
  for (const value of range(6, 4)) await jobs.put(value);
  await take(jobs, 10, (message) => message.nack());
  expect((await jobs.deadLetters()).map(({ value }) => value)).toEqual(range(10));
  expect(await jobs.reviveAll()).toBe(10);
  expect(await take(jobs, 10)).toEqual(range(10));
});

it('a worker outlasts a lost connection and a deleted item while it reads czxids', async () => {
  const jobs = await queueFrom([sequenceMax]);
  for (const value of range(6)) await jobs.put(value);
  const [first] = await jobs.peek();
  const { struck } = stage.server.faults.inject({ op: 'exists', session: stage.zk.session!.id, do: 'disconnect' });
  void struck.then(() => stage.other.delete(`/q/items/${first.name}`));
  expect(await stage.until(take(jobs, 5))).toEqual(range(5, 1));
});

it('warns once, and the remedy resets the numbers under a running worker', async () => {
  const jobs = await queueFrom([sequenceMax - 2]);
  await jobs.putAll([0, 1]);
  expect(warnings).toEqual([]);
  await jobs.put(2);
  await queue(stage.zk, '/q').put(3);
  expect(warnings).toEqual([expect.stringMatching(/\/q\/items .*used up.*delete this node while it is empty/)]);
  const running = take(jobs, 6);
  await stage.server.clock.until(() => stage.below('/q/items').length === 0);
  await stage.other.delete('/q/items');
  await jobs.putAll([4, 5]);
  expect(await stage.until(running)).toEqual(range(6));
  expect(stage.server.dump()['/q/items'].cversion).toBe(2);
});

it('a young queue reads no czxids', async () => {
  const jobs = await queueFrom([0]);
  await jobs.putAll(range(5));
  const paths: string[] = [];
  stage.server.on((event) => void (event.type === 'request' && event.op === 'exists' && paths.push(...event.paths)));
  await jobs.peek();
  await take(jobs, 5);
  expect(paths.filter((path) => path.startsWith('/q/items/'))).toEqual([]);
  expect(warnings).toEqual([]);
});
