// Acquires each kind of lock, permit and leadership, for fault tests that start with one held.

import type { Client } from '@corral/client';
import { doubleBarrier } from '../barriers/double-barrier.ts';
import { election } from '../election/election.ts';
import type { Hold } from '../kernel/hold.ts';
import { lock } from '../locks/lock.ts';
import { rwLock } from '../locks/rw-lock.ts';
import { semaphore } from '../locks/semaphore.ts';
import { queue } from '../queue/queue.ts';

export interface AnyHeld {
  readonly signal: AbortSignal;
  throwIfLost(): void;
  readonly guard: Hold['guard'];
}

export interface Holder {
  readonly recipe: string;
  /** Parent of the ephemeral node that represents the lock or permit. The session owns no other node below it. */
  readonly path: string;
  readonly hold: (zk: Client, onSuspend?: 'lose' | 'keep') => Promise<AnyHeld>;
}

export const holders: readonly Holder[] = [
  { recipe: 'lock', path: '/l', hold: (zk, onSuspend) => lock(zk, '/l', { onSuspend }).acquire() },
  { recipe: 'read lock', path: '/rw', hold: (zk, onSuspend) => rwLock(zk, '/rw', { onSuspend }).acquireRead() },
  { recipe: 'write lock', path: '/rw', hold: (zk, onSuspend) => rwLock(zk, '/rw', { onSuspend }).acquireWrite() },
  {
    recipe: 'downgraded lock',
    path: '/rw',
    hold: async (zk, onSuspend) => (await rwLock(zk, '/rw', { onSuspend }).acquireWrite()).downgrade(),
  },
  {
    recipe: 'semaphore',
    path: '/s/leases',
    hold: (zk, onSuspend) => semaphore(zk, '/s', { permits: 1, onSuspend }).acquire(),
  },
  { recipe: 'election', path: '/e', hold: (zk, onSuspend) => election(zk, '/e', { onSuspend }).campaign() },
  {
    recipe: 'double barrier',
    path: '/b',
    hold: (zk, onSuspend) => doubleBarrier(zk, '/b', { parties: 1, onSuspend }).enter(),
  },
  {
    recipe: 'queue',
    path: '/q/taken',
    async hold(zk, onSuspend) {
      const work = queue(zk, '/q', { onSuspend });
      await work.put('job');
      const { value } = await work.consume()[Symbol.asyncIterator]().next();
      return value!;
    },
  },
];
