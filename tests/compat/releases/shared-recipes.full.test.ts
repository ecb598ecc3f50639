// A process of the last release and one of this build share every recipe, while the leader is killed.

import { once as event } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import * as client from '@corral/client';
import * as recipes from '@corral/recipes';
import { expect, onTestFinished, test } from 'vitest';
import { startEnsemble, tempDir } from '../../harness/fixtures.ts';
import { until } from '../../harness/wait.ts';
import { lastRelease } from './gate.ts';
import { librariesOf } from './libraries.ts';
import type { Libraries } from './libraries.ts';

type Side = Libraries['recipes'] & { readonly zk: client.Client; readonly json: typeof client.json };
/** Uses a recipe once. The releases swap their roles in every round. */
type Exercise = (a: Side, b: Side, path: string, round: number) => Promise<unknown>;

const both = <T>(a: Side, b: Side, use: (side: Side, at: number) => Promise<T>): Promise<T[]> =>
  Promise.all([a, b].map(use));

/** Both sides hold something three times, and never together. */
function exclusive(
  hold: (side: Side, path: string, work: () => Promise<void>, at: number) => Promise<unknown>,
): Exercise {
  return async (a, b, path) => {
    let holders = 0;
    const work = async (): Promise<void> => {
      expect(++holders).toBe(1);
      await sleep(20);
      holders--;
    };
    await both(a, b, async (side, at) => {
      for (let turn = 0; turn < 3; turn++) await hold(side, path, work, at);
    });
  };
}

async function holding(acquiring: Promise<AsyncDisposable>, work: () => Promise<void>): Promise<void> {
  await using _held = await acquiring;
  await work();
}

/** If the leader dies before its response, `update` cannot tell whether it has written. The same value may follow. */
async function store(writer: recipes.Config<number>, value: number): Promise<void> {
  try {
    await writer.update(() => value);
  } catch (error) {
    if (!(error as client.ZkError).ambiguous) throw error;
    await store(writer, value);
  }
}

const exercises: Readonly<Record<string, Exercise>> = {
  lock: exclusive((side, path, work) => side.lock(side.zk, path).run(work)),
  lockAll: exclusive((side, path, work) => holding(side.lockAll(side.zk, [`${path}/x`, `${path}/y`]), work)),
  rwLock: exclusive((side, path, work, at) => side.rwLock(side.zk, path)[at === 0 ? 'runRead' : 'runWrite'](work)),
  semaphore: exclusive((side, path, work) => holding(side.semaphore(side.zk, path, { permits: 1 }).acquire(), work)),
  lease: exclusive(async (side, path, work, at) => {
    const held = await until(() => side.lease(side.zk, path, { id: `${at}` }).tryAcquire(60_000));
    await work();
    await held.release();
  }),
  election: exclusive((side, path, work) => side.election(side.zk, path).run(work)),

  async barrier(a, b, path) {
    await a.barrier(a.zk, path).raise();
    await b.zk.sync(path);
    let isUp = true;
    const passing = b
      .barrier(b.zk, path)
      .wait()
      .then(() => isUp);
    await sleep(20);
    isUp = false;
    await a.barrier(a.zk, path).lift();
    expect(await passing).toBe(false);
  },
  async doubleBarrier(a, b, path) {
    const log: string[] = [];
    await both(a, b, async (side, at) => {
      await sleep(20 * at);
      log.push('arrives');
      const inside = await side.doubleBarrier(side.zk, path, { parties: 2 }).enter();
      await sleep(20 * at);
      log.push('works');
      await inside.leave();
      log.push('has left');
    });
    expect(log).toEqual(['arrives', 'arrives', 'works', 'works', 'has left', 'has left']);
  },
  async counter(a, b, path, round) {
    const changes = await both(a, b, (side) => side.counter(side.zk, path, { attempts: 1 }).add(1n));
    expect(new Set(changes.map(({ before }) => Number(before)))).toEqual(new Set([2 * round, 2 * round + 1]));
  },
  async ids(a, b, path, round) {
    const drawn = await both(a, b, (side) => side.ids(side.zk, path, { block: 5, first: 0n }).next());
    expect(new Set(drawn.map(Number))).toEqual(new Set([10 * round, 10 * round + 5]));
  },
  async rateLimiter(a, b, path, round) {
    const options = { limit: 10, interval: 1e9, batch: 1 };
    await a.rateLimiter(a.zk, `${path}/${round}`, options).acquire(3);
    await b.zk.sync(path);
    expect(await b.rateLimiter(b.zk, `${path}/${round}`, options).tryAcquire(8)).toBe(false);
    await b.rateLimiter(b.zk, `${path}/${round}`, options).acquire(2);
  },
  async once(a, b, path, round) {
    let runs = 0;
    expect(await both(a, b, (side) => side.once(side.zk, path).do(`${round}`, () => ++runs))).toEqual([1, 1]);
  },
  async migrate(a, b, path, round) {
    const results = await both(a, b, (side) => {
      const steps = Array.from({ length: round + 1 }, (_, n) => side.step(`${n}`, (tx) => tx.create(`${path}/${n}`)));
      return side.migrate(side.zk, 'app', steps, { base: path });
    });
    expect(results.flatMap(({ steps }) => steps)).toEqual([`${round}`]);
  },
  async partitions(a, b, path) {
    const parts = ['x', 'y', 'z', 'w'];
    const owners = new Map<string, number>();
    const errors: unknown[] = [];
    const stops = [new AbortController(), new AbortController()];
    const running = both(a, b, (side, at) => {
      const work = async ({ name, signal }: recipes.Partition): Promise<void> => {
        expect(owners.get(name)).toBeUndefined();
        owners.set(name, at);
        await event(signal, 'abort');
        owners.delete(name);
      };
      const shared = side.partitions(side.zk, path, { parts, id: 'ab'[at], settleDelay: 20 });
      return shared.run(work, { signal: stops[at].signal, onError: (error) => errors.push(error) });
    });
    await until(() => owners.size === parts.length && new Set(owners.values()).size === 2);
    stops[0].abort();
    await until(() => parts.every((name) => owners.get(name) === 1));
    stops[1].abort();
    await running;
    expect(errors).toEqual([]);
  },
  async queue(a, b, path, round) {
    const put = await both(a, b, (side) => side.queue<number>(side.zk, path).put(round, { key: `${round}` }));
    expect(put.filter(Boolean)).toHaveLength(1);
    await a.queue<number>(a.zk, path).put(round);
    await both(a, b, async (side) => {
      for await (const message of side.queue<number>(side.zk, path).consume()) {
        expect(message.value).toBe(round);
        await message.ack();
        break;
      }
    });
  },
  async group(a, b, path, round) {
    await using _member = await a.group(a.zk, path).join(`${round}`, round);
    await until(async () => (await b.group(b.zk, path).members()).some(({ data }) => data === round));
  },
  async services(a, b, path, round) {
    await using view = b.services(b.zk, path).of('pay');
    await using _instance = await a.services(a.zk, path).register({ name: 'pay', id: `${round}` });
    await until(() => view.instances().some(({ id }) => id === `${round}`));
  },
  async openConfig(a, b, path, round) {
    await using writer = await a.openConfig(a.zk, path, a.json<number>(), { seed: -1 });
    await using reader = await b.openConfig(b.zk, path, b.json<number>(), { seed: -1 });
    await store(writer, round);
    await until(() => reader.value === round);
  },
  async openConfigSet(a, b, path, round) {
    await using writer = await a.openConfig(a.zk, path, a.json<number>(), { seed: -1 });
    await b.zk.sync(path);
    await using reader = await b.openConfigSet(b.zk, { n: { path, codec: b.json<number>() } });
    await store(writer, round);
    await until(() => reader.values.n === round);
  },
  async persistentNode(a, b, path) {
    await using first = a.persistentNode(a.zk, path, 'first');
    await first.ready;
    await using second = b.persistentNode(b.zk, path, 'second');
    await first.close();
    await second.ready;
    expect(await b.zk.getText(path)).toBe('second');
  },
  async persistentTtlNode(a, b, path, round) {
    await using node = a.persistentTtlNode(a.zk, path, `${round}`, { ttl: 60_000 });
    await node.ready;
    await b.zk.sync(path);
    expect(await b.zk.getText(path)).toBe(`${round}`);
  },
  async treeCache(a, b, path) {
    await using cache = b.treeCache(b.zk, path);
    await using node = a.persistentNode(a.zk, `${path}/node`);
    await until(() => cache.children(path)?.includes('node'));
    await node.close();
    await until(() => !cache.children(path)?.includes('node'));
  },
};

test('every recipe has an exercise', () => {
  const others = ['setAsyncStorage', 'step', 'config', 'configSet'];
  const factories = Object.keys(recipes).filter((name) => /^[a-z]/.test(name) && !others.includes(name));
  expect(Object.keys(exercises).sort()).toEqual(factories.sort());
});

test('both releases share every recipe through a kill of the leader', async () => {
  const previous = await librariesOf(lastRelease.commit, tempDir());
  const ensemble = await startEnsemble(3, { settings: { extendedTypesEnabled: true } });
  const open = async (libraries: Libraries): Promise<Side> => {
    const zk = await libraries.client.connect(ensemble.connectString, { sessionTimeout: 40_000, callTimeout: 60_000 });
    onTestFinished(() => zk.close());
    return { ...libraries.recipes, zk, json: libraries.client.json };
  };
  const sides = [await open(previous), await open({ client, recipes })];

  const rounds = new Map(Object.keys(exercises).map((name) => [name, 0]));
  const failures: string[] = [];
  const stop = new AbortController();
  const repeat = async (name: string): Promise<void> => {
    try {
      for (let round = 0; !stop.signal.aborted; round++) {
        await exercises[name](sides[round % 2], sides[1 - (round % 2)], `/${name}`, round);
        rounds.set(name, round + 1);
        await sleep(20);
      }
    } catch (error) {
      failures.push(`${name}, round ${rounds.get(name)}: ${String(error)}`);
      rounds.delete(name);
    }
  };
  const running = Promise.all([...rounds.keys()].map(repeat));
  const threeMoreRounds = async (): Promise<void> => {
    const before = new Map(rounds);
    const isDone = (): boolean => [...rounds].every(([name, count]) => count >= before.get(name)! + 3);
    await until(isDone, { what: 'three more rounds of every recipe' });
  };
  try {
    await threeMoreRounds();
    await (await ensemble.leader()).stop('SIGKILL');
    await ensemble.whole();
    await threeMoreRounds();
  } finally {
    stop.abort();
  }
  await running;
  expect(failures, failures.join('; ')).toEqual([]);
});
