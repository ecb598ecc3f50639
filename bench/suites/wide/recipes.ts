// The recipes but the queue, and the calls of the client that take many requests.

import type { Client } from '@corral/client';
import type { Kit, Needs, Program, ProgramRow, Rows } from './row.ts';
import { atOnce, callsAt, inTurn, range, shared } from './row.ts';
import { allShapes, onTrees, valueOf } from './shapes.ts';

const views = 5;
const changes = 30;
const text = {
  encode: (value: string) => new TextEncoder().encode(value),
  decode: (data: Uint8Array) => new TextDecoder().decode(data),
};

type Call = (n: number) => Promise<unknown>;

/** From 2 to 200 clients share the calls. Each needs so many writes, one after another. */
function contended(writes: number, callOf: (kit: Kit, zk: Client) => Call): ProgramRow {
  const needs = (size: number): Needs => ({ writesInTurn: writes * callsAt(size, 2), readsInTurn: callsAt(size, 2) });
  const program: Program = async (kit) => {
    const calls = (await kit.clients(kit.size)).map((zk) => callOf(kit, zk));
    return () => shared(calls, callsAt(kit.size, 2), (call, n) => call(n));
  };
  return { small: 2, needs, program };
}

/** A contender creates its node, lists the others, watches the one before it, and deletes its node. */
function inLine(callOf: (kit: Kit, zk: Client) => Call): ProgramRow {
  const row = contended(2, callOf);
  return { ...row, needs: (size) => ({ ...row.needs(size), watches: callsAt(size, 2) }) };
}

/** One client makes as many calls as the size says, a hundred at once. */
function many(small: number, needs: (size: number) => Needs, callOf: (kit: Kit) => Call): ProgramRow {
  const program: Program = (kit) => {
    const call = callOf(kit);
    return () => atOnce(kit.size, call);
  };
  return { small, needs, program };
}

/** Each of 2 to 200 clients makes one call, all at once. */
function together(
  needs: (size: number) => Needs,
  call: (kit: Kit, zk: Client, n: number) => Promise<unknown>,
): ProgramRow {
  const program: Program = async (kit) => {
    const clients = await kit.clients(kit.size);
    return () => Promise.all(clients.map((zk, n) => call(kit, zk, n)));
  };
  return { small: 2, needs, program };
}

const creating = (size: number): Needs => ({ creates: size });
const nothing = (): void => undefined;

async function until<T>(states: AsyncIterable<T>, isReached: (state: T) => boolean): Promise<void> {
  for await (const state of states) if (isReached(state)) return;
}

const registerAll = ({ recipes, zk, root, size }: Kit): Promise<void> =>
  atOnce(size, (n) => recipes.services(zk, root).register({ name: 'api', address: 'host', port: n + 1 }));

const locks: Rows = {
  lock: {
    ...inLine(
      ({ recipes, root }, zk) =>
        () =>
          recipes.lock(zk, root).run(nothing),
    ),
    peerJob: 'lock',
  },
  rwLock: inLine(
    ({ recipes, root }, zk) =>
      (n) =>
        recipes.rwLock(zk, root)[n % 4 === 0 ? 'runWrite' : 'runRead'](nothing),
  ),
  semaphore: {
    ...inLine(
      ({ recipes, root }, zk) =>
        async () =>
          (await recipes.semaphore(zk, root, { permits: 3 }).acquire()).release(),
    ),
    peerJob: 'semaphore',
  },
  election: {
    ...inLine(
      ({ recipes, root }, zk) =>
        () =>
          recipes.election(zk, root).run(nothing),
    ),
    peerJob: 'election',
  },
  lockAll: {
    small: 10,
    // Each lock is new, so it needs a parent too.
    needs: (size) => ({ writesInTurn: size, creates: size, reads: size, deletes: size }),
    program:
      ({ recipes, zk, root, size }) =>
      async () =>
        (
          await recipes.lockAll(
            zk,
            range(size).map((n) => `${root}/${n}`),
          )
        ).release(),
  },
  lease: many(
    50,
    (size) => ({ reads: size, creates: size }),
    ({ recipes, zk, root }) =>
      (n) =>
        recipes.lease(zk, `${root}/${n}`).tryAcquire(600_000),
  ),
  barrier: {
    small: 2,
    needs: (size) => ({ writesInTurn: 2 * changes, watches: changes * size }),
    async program({ recipes, zk, root, size, clients }) {
      const [gate, waiters] = [recipes.barrier(zk, root), await clients(size)];
      const round = async (): Promise<unknown> => {
        await gate.raise();
        return Promise.all([...waiters.map((waiter) => recipes.barrier(waiter, root).wait()), gate.lift()]);
      };
      return () => inTurn(changes, round);
    },
  },
  doubleBarrier: together(
    (size) => ({ writesInTurn: 2 * size, readsInTurn: 2 * size }),
    async ({ recipes, root, size }, zk) => (await recipes.doubleBarrier(zk, root, { parties: size }).enter()).leave(),
  ),
};

const counters: Rows = {
  'counter.add': {
    ...contended(
      1,
      ({ recipes, root }, zk) =>
        () =>
          recipes.counter(zk, root).add(1n),
    ),
    peerJob: 'counter',
  },
  'counter.add, one client': contended(
    1,
    ({ recipes, root, zk }) =>
      () =>
        recipes.counter(zk, root).add(1n),
  ),
  'client.update': {
    ...contended(
      1,
      ({ root }, zk) =>
        (n) =>
          zk.update(root, text, () => valueOf(n)),
    ),
    prepare: ({ zk, root }) => zk.create(root),
  },
  'client.update, one client': {
    ...contended(
      1,
      ({ root, zk }) =>
        (n) =>
          zk.update(root, text, () => valueOf(n)),
    ),
    prepare: ({ zk, root }) => zk.create(root),
  },
  ids: many(
    1000,
    (size) => ({ writesInTurn: size / 100, readsInTurn: size / 100 }),
    ({ recipes, zk, root }) => {
      const generator = recipes.ids(zk, root);
      return () => generator.next();
    },
  ),
  rateLimiter: contended(1, ({ recipes, root }, zk) => {
    const limiter = recipes.rateLimiter(zk, root, { limit: 50, interval: 100, batch: 1 });
    return () => limiter.acquire();
  }),
  once: many(
    20,
    (size) => ({ reads: size, creates: 2 * size, deletes: size }),
    ({ recipes, zk, root }) =>
      (n) =>
        recipes.once(zk, root).do(`key ${n}`, () => n),
  ),
  migrate: {
    small: 10,
    needs: (size) => creating(2 * size),
    program:
      ({ recipes, zk, root, size }) =>
      () =>
        recipes.migrate(
          zk,
          root.slice(1),
          range(size).map((n) => recipes.step(`${n}`, (tx) => tx.create(`${root}-${n}`, ''))),
        ),
  },
};

/** A node that must stay needs a read that watches it. */
const membership: Rows = {
  persistentNode: many(
    50,
    (size) => ({ creates: size, reads: size }),
    ({ recipes, zk, root }) =>
      (n) =>
        recipes.persistentNode(zk, `${root}/${n}`, valueOf(n)).ready,
  ),
  persistentTtlNode: many(
    50,
    (size) => ({ creates: 2 * size, reads: size }),
    ({ recipes, zk, root }) =>
      (n) =>
        recipes.persistentTtlNode(zk, `${root}/${n}`, valueOf(n), { ttl: 600_000 }).ready,
  ),
  'group.join': {
    small: 20,
    needs: (size) => ({ creates: size, reads: 2 * size }),
    program:
      ({ recipes, zk, root, size }) =>
      () => {
        const workers = recipes.group(zk, root);
        return Promise.all([
          until(workers.changes(), ({ members }) => members.length === size),
          atOnce(size, (n) => workers.join(`${n}`, n)),
        ]);
      },
  },
  'services.register, beside views': {
    small: 20,
    needs: (size) => ({ creates: size, reads: (views + 1) * size }),
    async program(kit) {
      const watching = (await kit.clients(views)).map((zk) => kit.recipes.services(zk, kit.root).of('api'));
      await Promise.all(watching.map(({ ready }) => ready));
      return () =>
        Promise.all([
          registerAll(kit),
          ...watching.map((view) => until(view.changes(), ({ length }) => length === kit.size)),
        ]);
    },
  },
  // A view is opened, and picks each instance ten times.
  'services.pick': {
    small: 20,
    needs: (size) => ({ reads: size }),
    async program(kit) {
      await registerAll(kit);
      return () => {
        const view = kit.recipes.services(kit.zk, kit.root).of('api');
        return inTurn(10 * kit.size, () => view.pick());
      };
    },
  },
  partitions: {
    small: 10,
    needs: (size) => ({ creates: size, reads: size, deletes: size }),
    program:
      ({ recipes, zk, root, size }) =>
      () => {
        const share = recipes.partitions(zk, root, { parts: range(size).map(String), id: 'only', settleDelay: 1 });
        return until(share.assignments(), ({ parts }) => parts.size === size);
      },
  },
};

const caches: Rows = {
  ...onTrees({
    treeCache: {
      shapes: allShapes,
      small: 200,
      needs: (size) => ({ reads: size }),
      program:
        ({ recipes, zk, root }) =>
        () =>
          recipes.treeCache(zk, root).ready,
      peerJob: 'cache',
    },
    openConfigSet: {
      small: 10,
      needs: (size) => ({ reads: size }),
      program:
        ({ recipes, zk, root, size }) =>
        () =>
          recipes.openConfigSet(
            zk,
            Object.fromEntries(range(size).map((n) => [n, { path: `${root}/node-${n}`, codec: text }])),
          ),
    },
    'client.childrenWithData': {
      needs: (size) => ({ reads: size }),
      program:
        ({ zk, root }) =>
        () =>
          zk.childrenWithData(root),
    },
    'client.deleteTree': {
      shapes: ['wide', 'deep'],
      needs: (size) => ({ reads: size, deletes: size }),
      program:
        ({ zk, root }) =>
        () =>
          zk.deleteTree(root),
    },
  }),
  openConfig: {
    small: 2,
    needs: (size) => ({ writesInTurn: changes, readsInTurn: changes, watches: changes * size }),
    async program({ recipes, zk, root, size, clients }) {
      await zk.create(root, 'first');
      const configs = await Promise.all((await clients(size)).map((reader) => recipes.openConfig(reader, root, text)));
      const change = (n: number): Promise<unknown> =>
        Promise.all([
          zk.set(root, `${n}`),
          ...configs.map((config) => until(config.changes(), () => config.value === `${n}`)),
        ]);
      return () => inTurn(changes, change);
    },
  },
  'client.put': many(
    200,
    creating,
    ({ zk, root }) =>
      (n) =>
        zk.put(`${root}-${n}`, valueOf(n)),
  ),
  'client.ensurePath': many(
    200,
    creating,
    ({ zk, root }) =>
      (n) =>
        zk.ensurePath(`${root}/${n}`),
  ),
};

export const recipeRows: Rows = { ...locks, ...counters, ...membership, ...caches };
