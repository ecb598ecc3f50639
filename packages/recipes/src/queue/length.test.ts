// A queue can list whatever it has accepted, and work it off in a full tree.

import type { Client } from '@corral/client';
import { startServer } from '@corral/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { withRetries } from '../kernel/scopes.ts';
import { Stage } from '../testing/stage.ts';
import { whenAdmitted } from './admission.ts';
import { queue } from './queue.ts';
import type { Queue } from './queue.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(() => stage[Symbol.asyncDispose]());

const range = (count: number): number[] => Array.from({ length: count }, (_, n) => n);

it('lists items, claims and dead letters that exceed maxReplyBytes, which still limits other calls', async () => {
  const zk = await stage.server.connect({ maxReplyBytes: 1000 });
  const jobs = queue<number>(zk, '/q', { maxAttempts: 1 });
  await jobs.putAll(range(30));
  const [size, refused] = await Promise.allSettled([jobs.size(), zk.children('/q/items')]);
  expect([size, refused]).toMatchObject([{ value: 30 }, { reason: { code: 'TooLarge' } }]);

  const loop = jobs.consume({ concurrency: 30 });
  for (const value of range(30)) expect((await loop.next()).value?.value).toBe(value);
  expect((await jobs.peek()).filter(({ taken }) => taken)).toHaveLength(30);
  await loop.return();
  expect(await jobs.deadLetters()).toHaveLength(30);
  expect(await jobs.reviveAll()).toBe(30);
});

/** Makes the server's answers count `extra` more items in a shard than it has, which spares the test their puts. */
function pretendMore(zk: Client, extra: number): Client {
  const scope = withRetries(zk);
  const exists = scope.exists.bind(scope);
  vi.spyOn(scope, 'exists').mockImplementation(async (path, options) => {
    const stat = await exists(path, options);
    return stat && { ...stat, numChildren: stat.numChildren + extra };
  });
  return zk;
}

const burst = async (jobs: Queue<number>, count: number): Promise<string[]> => {
  const puts = range(count).map((n) => jobs.put(n).catch(({ code }: { code: string }) => code));
  return (await stage.until(Promise.all(puts))).map(String);
};

it('a burst exceeds maxItems, in its order, and is refused where its list would soon exceed a reply', async () => {
  const jobs = queue<number>(pretendMore(stage.zk, 54_800), '/q', { maxItems: 54_801 });
  await jobs.putAll([]);
  expect(await burst(jobs, 210)).toEqual(range(210).map((n) => (n < 200 ? 'true' : 'QueueFull')));
  expect((await jobs.peek()).map(({ value }) => value)).toEqual(range(200));
});

it.each(range(8))(
  'a put that arrives %d microtasks after the length is read overtakes no waiting one',
  async (ticks) => {
    const { zk } = stage;
    await zk.create('/items');
    const parent = (await zk.exists('/items'))!;
    const sent: string[] = [];
    const add = (name: string, count: number): Promise<unknown> =>
      whenAdmitted({ zk, dir: '/items', count, maxItems: 1, signal: undefined }, 0, async () => sent.push(name));
    const addLater = async (): Promise<unknown> => {
      for (let tick = 0; tick < ticks; tick++) await Promise.resolve();
      return await add('later', 1);
    };
    let later: Promise<unknown> | undefined;
    vi.spyOn(zk, 'exists').mockImplementationOnce(async () => {
      later = addLater();
      return parent;
    });
    await Promise.all([add('large', 4000), add('waiting', 1)]);
    await later;
    expect(sent).toEqual(['large', 'waiting', 'later']);
  },
);

it('the bursts of several clients overshoot by at most one put each', async () => {
  const clients = await Promise.all(range(4).map(() => stage.server.connect()));
  const ends = clients.map((zk) => queue<number>(pretendMore(zk, 54_800), '/q', { maxItems: 55_000 }));
  for (const jobs of ends) await jobs.putAll([]);
  await Promise.all(ends.map((jobs) => burst(jobs, 150)));
  expect(stage.below('/q/items').length).toSatisfy((size: number) => size >= 200 && size < 204);
});

it.each([
  [{}, 70_000],
  [{ maxReplyBytes: 16 << 20 }, 55_000],
])(
  'a client with %o and maxItems %d, which need other workers anyway, has no burst refused',
  async (options, maxItems) => {
    const jobs = queue<number>(pretendMore(await stage.server.connect(options), maxItems - 1), '/q', { maxItems });
    await jobs.putAll([]);
    expect(await burst(jobs, 20)).not.toContain('QueueFull');
  },
);

it('revive ignores maxItems, but leaves a dead letter where it could not be listed', async () => {
  const failing = queue<number>(stage.other, '/q', { maxAttempts: 1, onError: () => undefined });
  await failing.putAll(range(5));
  await stage.until(failing.process(() => Promise.reject(new Error('no')), { drain: stage.limited(100) }));
  const jobs = queue<number>(pretendMore(stage.zk, 54_997), '/q');
  await Promise.allSettled((await jobs.deadLetters()).map(({ name }) => jobs.revive(name)));
  expect([stage.below('/q/items').length, (await jobs.deadLetters()).length]).toEqual([3, 2]);
});

it.each([
  ['retried items', { maxAttempts: 100 }],
  ['items without backoff', { maxAttempts: 2, retryDelay: 0 }],
  ['dead letters', { maxAttempts: 1 }],
])('in a full tree, the errors of %s give way to claims', async (_, options) => {
  await using server = await startServer({ clock: 'virtual', leaks: 'ignore', config: { treeBytesMax: 200_000 } });
  const jobs = queue<string>(await server.connect(), '/q', { ...options, onError: () => undefined });
  let count = 0;
  while (await jobs.put('x'.repeat(2000)).catch(() => false)) count++;

  const drain = new AbortController();
  const fail = (): never => {
    throw new Error('e'.repeat(500));
  };
  const working = jobs.process(fail, { concurrency: 2, drain: drain.signal });
  await server.clock.advance(900);
  drain.abort();
  await server.clock.until(working);
  const all = [...(await jobs.peek()), ...(await jobs.deadLetters())];
  expect(all.filter(({ attempts }) => attempts > 0)).toHaveLength(count);
  const texts = Object.values(server.dump()).filter(({ data }) => data?.includes('eeeee'));
  expect(texts.length).toBeGreaterThan(20);
});
