// Several locks at once. They are acquired in the order of their paths, so that callers with the same locks cannot block
// each other.

import { checkOptions, kinds } from '@corral/client/core';
import type { Client, Multi } from '@corral/client/core';
import { awaitCleanup } from '../kernel/cleanup.ts';
import { checked, signalChecks } from '../kernel/options.ts';
import type { CallSignal } from '../kernel/parents.ts';
import { lock, lockChecks } from './lock.ts';
import type { HeldLock, LockOptions } from './lock.ts';

/** Several locks that this process holds together. */
export class HeldLocks implements AsyncDisposable {
  /** Aborts when one of the locks is lost or released. */
  readonly signal: AbortSignal;
  readonly #held: ReadonlyMap<string, HeldLock>;

  /** @internal */
  constructor(held: ReadonlyMap<string, HeldLock>) {
    this.#held = held;
    this.signal = AbortSignal.any([...held.values()].map(({ signal }) => signal));
  }

  /** Fencing token of one of the locks. */
  tokenOf(path: string): bigint {
    const held = this.#held.get(path);
    if (held === undefined) throw new TypeError(`${path} is not among the paths passed to lockAll`);
    return held.token;
  }

  /** Throws a LostError unless all locks are still held. Reliable even after the event loop was blocked. */
  throwIfLost(): void {
    for (const held of this.#held.values()) held.throwIfLost();
  }

  /** Makes a transaction conditional: it fails unless all locks are still held. */
  guard<R extends unknown[]>(tx: Multi<R>): Multi<[...R, ...null[]]> {
    for (const held of this.#held.values()) held.guard(tx);
    return tx as unknown as Multi<[...R, ...null[]]>;
  }

  /** Releases all locks. Rejects with the first failure after it has tried every one. */
  async release(): Promise<void> {
    const results = await Promise.allSettled([...this.#held.values()].map((held) => held.release()));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/**
 * Acquires several locks, or none of them. Callers may name them in any order without a deadlock.
 * @example
 * await using held = await lockAll(zk, ['/accounts/1', '/accounts/2']);
 */
export async function lockAll(
  zk: Client,
  paths: readonly string[],
  options: LockOptions & CallSignal = {},
): Promise<HeldLocks> {
  checkOptions('lockAll', { paths }, { paths: kinds.list });
  const { signal, ...rest } = checked('lockAll', options, { ...lockChecks, ...signalChecks });
  signal?.throwIfAborted();
  const held = new Map<string, HeldLock>();
  try {
    for (const path of [...new Set(paths)].sort()) held.set(path, await lock(zk, path, rest).acquire({ signal }));
    const all = new HeldLocks(held);
    all.throwIfLost();
    return all;
  } catch (error) {
    await awaitCleanup(zk, Promise.allSettled([...held.values()].map((one) => one.release())), signal);
    throw error;
  }
}
