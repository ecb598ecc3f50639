// A fair exclusive lock. Compatible with Curator's InterProcessMutex and, with
// `names: 'kazoo'`, with kazoo's Lock.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { delayAfter, requestRetries } from '../kernel/backoff.ts';
import { releasing } from '../kernel/cleanup.ts';
import { DeadlockError } from '../kernel/errors.ts';
import { Hold } from '../kernel/hold.ts';
import type { HoldOptions } from '../kernel/hold.ts';
import type { Contender } from '../kernel/identity.ts';
import { LazyAbortController } from '../kernel/lazy-abort.ts';
import { lockNames, revokeMark } from '../kernel/names.ts';
import type { NodeNames } from '../kernel/names.ts';
import { checkRecipe, checked, contenderChecks, namesCheck, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { OwnNode } from '../kernel/own-node.ts';
import type { CallSignal } from '../kernel/parents.ts';
import { join } from '../kernel/paths.ts';
import { heldHere, runHolding } from '../kernel/reentrancy.ts';
import { withRetries, withoutTimeout } from '../kernel/scopes.ts';
import { runCallback, runChecks, unlessLost } from '../kernel/stop.ts';
import type { RunOptions } from '../kernel/stop.ts';
import { contendersOf, acquireInOrder, tryAcquireInOrder } from '../kernel/wait-queue.ts';
import type { LineOptions, WaitQueueSpec } from '../kernel/wait-queue.ts';
import { pause } from '../kernel/waiter.ts';

/** Options of a lock. */
export interface LockOptions extends LineOptions {
  /**
   * Naming scheme of the nodes, for compatibility with Curator or kazoo.
   * @default 'curator'
   */
  readonly names?: NodeNames | undefined;
}

export const lockChecks: Checks<LockOptions> = { ...contenderChecks, names: namesCheck };

/** Identifies a lock for reentrancy. */
export const lockKey = (zk: Client, path: string): string => `lock ${zk.fullPath(path)}`;

/** A lock that this process holds. */
export class HeldLock extends Hold {
  readonly #asked = new LazyAbortController();

  /** @internal */
  constructor(zk: Client, own: OwnNode, options: HoldOptions) {
    super(zk, own, options, () => void this.#readRevokeRequest(withoutTimeout(zk)));
  }

  /** Aborts when another process asks for the lock, with `requestRevoke` or Curator's `Revoker`. You may ignore it. */
  get revokeRequested(): AbortSignal {
    return this.#asked.signal;
  }

  /** No watch reports that an ACL allows the read again, so a denied one is repeated while the lock is held. */
  async #readRevokeRequest(zk: Client): Promise<void> {
    for (let failures = 1; !this.signal.aborted && !zk.closing.aborted; failures++) {
      try {
        const { data } = await zk.get(this.path);
        if (new TextDecoder().decode(data) === revokeMark) this.#asked.abort();
        return;
      } catch (error) {
        if (!ZkError.is(error)) throw error;
        // The base class detects a lost lock by itself.
        if (error.code !== 'NoAuth') return;
      }
      await pause(zk, delayAfter(zk, failures, requestRetries), this.signal, 'released').catch(() => undefined);
    }
  }
}

/** An exclusive lock, see `lock`. */
export class Lock {
  /** Path of the lock. */
  readonly path: string;
  readonly #zk: Client;
  readonly #spec: WaitQueueSpec<HeldLock>;

  /** @internal */
  constructor(zk: Client, path: string, options: LockOptions = {}) {
    checkRecipe('a lock', { zk, path, options }, lockChecks);
    this.#zk = withRetries(zk);
    this.path = path;
    this.#spec = {
      ...options,
      dir: path,
      names: lockNames(options.names),
      handsOver: true,
      hold: (client, own) => new HeldLock(client, own, options),
    };
  }

  /**
   * Waits for the lock, in the order of the calls. To limit the wait, pass `{ signal: AbortSignal.timeout(5000) }`.
   * @throws DeadlockError inside `run` on the same lock
   */
  async acquire(options: CallSignal = {}): Promise<HeldLock> {
    const signal = signalOf('acquire', options);
    this.#throwIfReentrant();
    return await acquireInOrder(this.#zk, this.#spec, signal);
  }

  /** Takes the lock if it is free; otherwise returns null at once. */
  async tryAcquire(options: CallSignal = {}): Promise<HeldLock | null> {
    const signal = signalOf('tryAcquire', options);
    this.#throwIfReentrant();
    return await tryAcquireInOrder(this.#zk, this.#spec, signal);
  }

  /**
   * Runs `work` while holding the lock. Reentrant: a nested `run` on the same lock does not wait, not even from a
   * timer that `work` has started. Work that deletes the lock's node itself releases the lock.
   * @returns the result of `work`
   * @throws LostError when the lock is lost before `work` returns
   */
  async run<R>(work: (held: HeldLock) => Promise<R> | R, options: RunOptions = {}): Promise<R> {
    const run = (held: HeldLock): Promise<R> => runHolding(this.#zk, this.#key, held, () => unlessLost(held, work));
    return await whileHeld(this.#zk, this, run, checked('run', options, runChecks));
  }

  /** Lists the holder and all waiting processes, in order. */
  async contenders(options: CallSignal = {}): Promise<Contender[]> {
    const signal = signalOf('contenders', options);
    return await contendersOf(this.#zk, this.path, this.#spec.names.bases, signal);
  }

  /** Asks the holder to release the lock, by aborting its `revokeRequested`. Returns false if the lock is free. */
  async requestRevoke(options: CallSignal = {}): Promise<boolean> {
    const signal = signalOf('requestRevoke', options);
    const [holder] = await this.contenders({ signal });
    if (holder === undefined) return false;
    try {
      await this.#zk.set(join(this.path, holder.node), revokeMark, { signal });
      return true;
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return false;
      throw error;
    }
  }

  get #key(): string {
    return lockKey(this.#zk, this.path);
  }

  #throwIfReentrant(): void {
    if (heldHere(this.#zk, this.#key) === undefined) return;
    throw new DeadlockError(`${this.path} is already held by the calling code: use run(), which is reentrant`);
  }
}

/** Like `run`, for recipes whose writes are guarded: a committed result counts, even if the lock is lost by then. */
export async function whileHeld<R>(
  zk: Client,
  mutex: Lock,
  work: (held: HeldLock) => Promise<R>,
  options: RunOptions,
): Promise<R> {
  const { signal } = options;
  signal?.throwIfAborted();
  const key = lockKey(zk, mutex.path);
  const outer = heldHere(zk, key) as HeldLock | undefined;
  if (outer !== undefined) return await runHolding(zk, key, outer, () => work(outer));
  await using turn = releasing(zk, await mutex.acquire({ signal }), signal);
  return await runCallback(zk, mutex.path, options, () => work(turn.held));
}

/**
 * A fair exclusive lock.
 * @param path the same for all processes that compete for the lock
 * @example
 * await lock(zk, '/locks/report').run(async ({ signal }) => writeReport({ signal }));
 */
export const lock = (zk: Client, path: string, options: LockOptions = {}): Lock => new Lock(zk, path, options);
