// Locks, read-write locks, semaphores and elections behind one interface, so that they share their scenarios.

import type { Client } from '@corral/client';
import { election, lock, lockAll, rwLock, semaphore } from '@corral/recipes';
import type { CallSignal, Contender, Hold, LockOptions, RunOptions } from '@corral/recipes';
import type { Held } from '../../../contracts/resource.ts';
import type { Run } from '../../../run/run.ts';

export interface Taken extends Held, AsyncDisposable {
  verify?(): Promise<boolean>;
}

/** One instance of a recipe at /r, and one way to hold it. */
export interface Way {
  /** Its part of `capacity`. */
  readonly share: number;
  /** The paths of a holder's nodes begin with `prefix`. */
  readonly nodes: { readonly prefix: string; readonly count: number };
  acquire(options: CallSignal): Promise<Taken>;
  tryAcquire?(options: CallSignal): Promise<Taken | null>;
  run?<R>(work: (held: Taken) => Promise<R>, options: RunOptions): Promise<R>;
  list(options: CallSignal): Promise<Contender[]>;
}

/** Returns the ways of one instance. The first is exclusive. */
export type Kind = (zk: Client, options: LockOptions) => readonly Way[];

export const capacity = 4;

const oneNode = { prefix: '/r/', count: 1 };

export const lockOptions = (run: Run): LockOptions => ({
  names: run.pick('curator', 'kazoo', undefined),
  onSuspend: run.pick('lose', 'keep', undefined),
});

export const lockKind: Kind = (zk, options) => {
  const mutex = lock(zk, '/r', options);
  return [
    {
      share: capacity,
      nodes: oneNode,
      acquire: (call) => mutex.acquire(call),
      tryAcquire: (call) => mutex.tryAcquire(call),
      run: (work, call) => mutex.run(work, call),
      list: (call) => mutex.contenders(call),
    },
  ];
};

export const rwLockKind: Kind = (zk, options) => {
  const rw = rwLock(zk, '/r', options);
  return (['Write', 'Read'] as const).map((mode) => ({
    share: mode === 'Write' ? capacity : 1,
    nodes: oneNode,
    acquire: (call) => rw[`acquire${mode}`](call),
    tryAcquire: (call) => rw[`tryAcquire${mode}`](call),
    run: (work, call) => rw[`run${mode}`](work, call),
    list: (call) => rw.contenders(call),
  }));
};

/** The first way is the rival's. */
export const downgradedKind: Kind = (zk, options) => {
  const [write, read] = rwLockKind(zk, options);
  async function acquire(call: CallSignal): Promise<Hold> {
    await using held = await rwLock(zk, '/r', options).acquireWrite(call);
    return await held.downgrade(call);
  }
  return [write, { ...read, acquire }];
};

export const semaphoreKind: Kind = (zk, { names: _, ...options }) => {
  const slots = semaphore(zk, '/r', { ...options, permits: capacity });
  return [capacity, 1, 2, 3].map((share) => {
    const permits = share === 1 ? undefined : share;
    return {
      share,
      nodes: { prefix: '/r/leases/', count: share },
      acquire: (call) => slots.acquire({ ...call, permits }),
      tryAcquire: (call) => slots.tryAcquire({ ...call, permits }),
      list: (call) => slots.holders(call),
    };
  });
};

export const electionKind: Kind = (zk, options) => {
  const race = election(zk, '/r', options);
  return [
    {
      share: capacity,
      nodes: oneNode,
      acquire: (call) => race.campaign(call),
      run: (work, call) => race.run(work, call),
      list: (call) => race.candidates(call),
    },
  ];
};

export const lockAllKind: Kind = (zk, options) => {
  const paths = ['/r/y', '/r/x'];
  async function acquire(call: CallSignal): Promise<Taken> {
    const all = await lockAll(zk, paths, { ...options, ...call });
    return Object.assign(all, { token: all.tokenOf('/r/x') });
  }
  async function list(call: CallSignal): Promise<Contender[]> {
    return (await Promise.all(paths.map((path) => lock(zk, path, options).contenders(call)))).flat();
  }
  return [{ share: capacity, nodes: { prefix: '/r/', count: paths.length }, acquire, list }];
};
