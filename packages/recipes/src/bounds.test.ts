// During an outage, one-shot operations time out. Background work and waits for other processes continue.

import { ZkError, json } from '@corral/client';
import type { Client } from '@corral/client';
import { startServer } from '@corral/testing';
import type { TestServer } from '@corral/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  barrier,
  openConfig,
  openConfigSet,
  counter,
  doubleBarrier,
  election,
  group,
  ids,
  lease,
  lock,
  lockAll,
  migrate,
  once,
  partitions,
  persistentNode,
  persistentTtlNode,
  queue,
  rateLimiter,
  rwLock,
  semaphore,
  services,
  step,
  treeCache,
} from './index.ts';
import { recipeTable } from './testing/recipe-table.ts';

let server: TestServer;
let zk: Client;
beforeEach(async () => {
  server = await startServer({ clock: 'virtual', leaks: 'ignore' });
  zk = await server.connect({ sessionTimeout: 60_000 });
});
afterEach(() => server.close());

type OneShot = (zk: Client) => Promise<unknown>;
type Loop = (zk: Client, signal: AbortSignal) => AsyncGenerator<unknown, void>;

const oneShots = recipeTable<OneShot>(
  {
    'lock.acquire of a free lock': (client) => lock(client, '/r').acquire(),
    'lock.tryAcquire': (client) => lock(client, '/r').tryAcquire(),
    'lock.contenders': (client) => lock(client, '/r').contenders(),
    'rwLock.acquireWrite': (client) => rwLock(client, '/r').acquireWrite(),
    'semaphore.acquire': (client) => semaphore(client, '/r', { permits: 1 }).acquire(),
    'election.campaign': (client) => election(client, '/r').campaign(),
    'election.current': (client) => election(client, '/r').current(),
    'barrier.raise': (client) => barrier(client, '/r').raise(),
    'barrier.lift': (client) => barrier(client, '/r').lift(),
    'doubleBarrier.enter': (client) => doubleBarrier(client, '/r', { parties: 2 }).enter(),
    'queue.put': (client) => queue(client, '/r').put(1),
    'queue.put, delayed': (client) => queue(client, '/r').put(1, { delay: 5 }),
    'queue.size': (client) => queue(client, '/r').size(),
    'counter.add': (client) => counter(client, '/r').add(1n),
    'ids.next': (client) => ids(client, '/r').next(),
    'rateLimiter.acquire': (client) => rateLimiter(client, '/r', { limit: 5, interval: 1000 }).acquire(),
    'once.do': (client) => once(client, '/r').do('a', () => 1),
    'lease.tryAcquire': (client) => lease(client, '/r').tryAcquire(1000),
    'group.join': (client) => group(client, '/r').join('me', null),
    'group.members': (client) => group(client, '/r').members(),
    'services.register': (client) => services(client, '/r').register({ name: 's' }),
    openConfig: (client) => openConfig(client, '/r', json<number>(), { seed: 1 }),
    migrate: (client) => migrate(client, 'app', [step('1', (tx) => tx.create('/m'))]),
    lockAll: (client) => lockAll(client, ['/r/a', '/r/b']),
    openConfigSet: (client) => openConfigSet(client, { a: { path: '/r', codec: json() } }),
    'persistentNode.set': (client) => persistentNode(client, '/r').set('new'),
    'persistentTtlNode.set': (client) => persistentTtlNode(client, '/r', '', { ttl: 60_000 }).set('new'),
  },
  { 'works only in the background': ['partitions', 'treeCache'] },
);

describe('during an outage', () => {
  for (const [name, work] of Object.entries(oneShots)) {
    it(`${name} ends with OperationTimeout`, async () => {
      server.cutOff(zk);
      await server.clock.advance('1s');
      const end = await server.clock.until(
        work(zk).then(
          () => 'done',
          (error: unknown) => error,
        ),
        // The client detects the partition only after its read timeout.
        '90s',
      );
      expect(ZkError.is(end, 'OperationTimeout'), String(end)).toBe(true);
    });
  }
});

/** Every loop of the recipes. */
const loops = recipeTable<Loop>(
  {
    'election.terms': (client, signal) => election(client, '/r').terms({ signal }),
    'election.observe': (client, signal) => election(client, '/r').observe({ signal }),
    'queue.consume': (client, signal) => queue(client, '/r').consume({ signal }),
    'group.changes': (client, signal) => group(client, '/r').changes({ signal }),
    'services.changes': (client, signal) => services(client, '/r').of('s').changes({ signal }),
    'treeCache.changes': (client, signal) => treeCache(client, '/r').changes({ signal }),
    'treeCache.batches': (client, signal) => treeCache(client, '/r').batches({ signal }),
    'partitions.assignments': (client, signal) =>
      partitions(client, '/r', { id: 'me', parts: ['a'] }).assignments({ signal }),
    async *'openConfig.changes'(client, signal) {
      await using config = await openConfig(client, '/r', json(), { seed: 1 });
      yield* config.changes({ signal });
    },
    async *'openConfigSet.changes'(client, signal) {
      await client.put('/r', '1');
      await using config = await openConfigSet(client, { a: { path: '/r', codec: json() } });
      yield* config.changes({ signal });
    },
  },
  {
    'a lock has no loop': ['lock', 'lockAll', 'rwLock', 'semaphore', 'lease'],
    'a barrier or a counter has no loop': ['barrier', 'doubleBarrier', 'counter', 'ids', 'rateLimiter'],
    'a kept node or a single task has no loop': ['persistentNode', 'persistentTtlNode', 'once', 'migrate'],
  },
);

describe('a loop', () => {
  for (const [name, make] of Object.entries(loops)) {
    it(`over ${name} ends without an error when its signal aborts, also one that is aborted before`, async () => {
      const stop = new AbortController();
      const loop = (async () => {
        let rounds = 0;
        for await (const each of make(zk, stop.signal)) {
          if (each !== undefined) rounds += 1;
          // Work that runs until it is stopped.
          if (!stop.signal.aborted) await new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
        }
        expect(rounds).toBeLessThan(3);
        return 'ended';
      })();
      await server.clock.advance('5s');
      stop.abort();
      expect(await server.clock.until(loop, '60s')).toBe('ended');
      expect(await server.clock.until(make(zk, stop.signal).next(), '60s')).toMatchObject({ done: true });
    });
  }

  it('that waits for its turn outlasts an outage', async () => {
    const other = await server.connect({ sessionTimeout: 60_000 });
    const held = await server.clock.until(lock(other, '/r').acquire());
    const waiting = lock(zk, '/r').acquire();
    const terms = election(zk, '/e').terms();
    await server.clock.advance('1s');
    server.cutOff(zk);
    const term = terms.next();
    await server.clock.advance('30s');
    server.heal();
    await server.clock.until(held.release());
    (await server.clock.until(waiting, '60s')).throwIfLost();
    expect((await server.clock.until(term, '60s')).done).toBe(false);
  });
});

it('a hold survives a verify that takes longer than callTimeout', async () => {
  const quick = zk.scope('/', { callTimeout: 100 });
  const held = await server.clock.until(lock(quick, '/r', { onSuspend: 'keep' }).acquire());
  server.cutOff(zk);
  await server.clock.advance('10s');
  expect(held.signal.aborted).toBe(false);
  const asked = held.verify();
  await server.clock.advance('5s');
  expect(held.signal.aborted).toBe(false);
  server.heal();
  expect(await server.clock.until(asked, '60s')).toBe(true);
});
