// A lock for one process at a time, first come first served. Compatible with Curator's InterProcessMutex and, with
// `names: 'kazoo'`, with kazoo's Lock.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { releasing } from '../kernel/cleanup.ts';
import { DeadlockError } from '../kernel/errors.ts';
import { Hold } from '../kernel/hold.ts';
import type { HoldOptions } from '../kernel/hold.ts';
import type { Contender } from '../kernel/identity.ts';
import { Latch } from '../kernel/lazy-abort.ts';
import { lockNames, revokeMark } from '../kernel/names.ts';
import type { NodeNames } from '../kernel/names.ts';
import { checkRecipe, lineChecks, namesCheck, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { OwnNode } from '../kernel/own-node.ts';
import type { CallSignal } from '../kernel/parents.ts';
import { join } from '../kernel/paths.ts';
import { heldHere, runHolding } from '../kernel/reentrancy.ts';
import { contendersOf, takeTurn, tryTurn } from '../kernel/wait-queue.ts';
import type { LineOptions, LineSpec } from '../kernel/wait-queue.ts';

/** Options of a lock. */
export interface LockOptions extends LineOptions {
  /**
   * Names of the nodes.
   * @default 'curator'
   */
  readonly names?: NodeNames | undefined;
}

export const lockChecks: Checks<LockOptions> = { ...lineChecks, names: namesCheck };

/** A lock that this process holds. */
export class HeldLock extends Hold {
  readonly #asked: Latch;

  /** @internal */
  constructor(zk: Client, own: OwnNode, options: HoldOptions) {
    const asked = new Latch();
    super(zk, own, options, () => {
      const seen = zk.get(own.path, { timeout: Infinity }).then(({ data }) => {
        if (new TextDecoder().decode(data) === revokeMark) asked.abort();
      });
      // A failed read is not a loss; the hold reports one.
      seen.catch((error: unknown) => {
        if (!ZkError.is(error)) throw error;
      });
    });
    this.#asked = asked;
  }

  /** Aborts when another process asks for the lock, with `requestRevoke` or Curator's `Revoker`. You may ignore it. */
  get revokeRequested(): AbortSignal {
    return this.#asked.signal;
  }
}

/** A lock for one process at a time, see `lock`. */
export class Lock {
  /** Path of the lock. */
  readonly path: string;
  readonly #zk: Client;
  readonly #spec: LineSpec<HeldLock>;

  /** @internal */
  constructor(zk: Client, path: string, options: LockOptions = {}) {
    checkRecipe('a lock', { zk, path, options }, lockChecks);
    this.#zk = zk;
    this.path = path;
    this.#spec = {
      ...options,
      dir: path,
      names: lockNames(options.names),
      hold: (client, own) => new HeldLock(client, own, options),
    };
  }

  /**
   * Waits for the lock, in the order of the calls. To limit the wait, pass `{ signal: AbortSignal.timeout(5000) }`.
   * @throws DeadlockError inside of `run` on the same lock
   */
  async acquire(options: CallSignal = {}): Promise<HeldLock> {
    const signal = signalOf('acquire', options);
    this.#refuseSelf();
    return await takeTurn(this.#zk, this.#spec, signal);
  }

  /** Takes the lock if it is free; otherwise returns null at once. */
  async tryAcquire(options: CallSignal = {}): Promise<HeldLock | null> {
    const signal = signalOf('tryAcquire', options);
    this.#refuseSelf();
    return await tryTurn(this.#zk, this.#spec, signal);
  }

  /** Earlier name of `tryAcquire`. @deprecated Use `tryAcquire`. */
  tryLock(options: CallSignal = {}): Promise<HeldLock | null> {
    return this.tryAcquire(options);
  }

  /**
   * Runs `work` while holding the lock. Calls of `run` on the same lock inside of `work` do not wait: they use the lock that
   * is held.
   * @returns the result of `work`
   */
  async run<R>(work: (held: HeldLock) => Promise<R> | R, options: CallSignal = {}): Promise<R> {
    const signal = signalOf('run', options);
    signal?.throwIfAborted();
    const outer = heldHere(this.#zk, this.#key) as HeldLock | undefined;
    if (outer !== undefined) {
      outer.throwIfLost();
      return await work(outer);
    }
    await using turn = releasing(this.#zk, await this.acquire({ signal }), signal);
    const { held } = turn;
    return await runHolding(this.#zk, this.#key, held, () => work(held));
  }

  /** Lists the holder and all waiting processes, in order. */
  async contenders(options: CallSignal = {}): Promise<Contender[]> {
    const signal = signalOf('contenders', options);
    return await contendersOf(this.#zk, this.path, this.#spec.names.bases, signal);
  }

  /** Asks the holder to release the lock, by its `revokeRequested`. Returns false when nobody holds it. */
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
    return `lock ${this.#zk.fullPath(this.path)}`;
  }

  #refuseSelf(): void {
    if (heldHere(this.#zk, this.#key) === undefined) return;
    throw new DeadlockError(`${this.path} is held by the code that asks for it: use run() to go in again`);
  }
}

/**
 * A lock for one process at a time.
 * @param path the same for all processes that compete for the lock
 * @example
 * await lock(zk, '/locks/report').run(async ({ signal }) => writeReport({ signal }));
 */
export const lock = (zk: Client, path: string, options: LockOptions = {}): Lock => new Lock(zk, path, options);
