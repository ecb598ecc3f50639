// A semaphore. Processes wait in a queue; only the first one checks for free permits, and takes all that it needs in one
// transaction. Compatible with Curator's InterProcessSemaphoreV2: `locks` is the queue, `leases` has a node for each permit
// that is taken. The root holds the number of permits.

import { kinds, ZkError } from '@corral/client/core';
import type { Client, Created } from '@corral/client/core';
import { LostError, asLoss } from '../kernel/errors.ts';
import { Hold, whileHolding } from '../kernel/hold.ts';
import { identityOf } from '../kernel/identity.ts';
import type { Contender } from '../kernel/identity.ts';
import { lockNames, protectedName } from '../kernel/names.ts';
import { checkCount, checkRecipe, checked, contenderChecks, signalChecks, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import { abandonAttempt, abandonAll, findAttempt, ownNode } from '../kernel/own-node.ts';
import type { OwnNode } from '../kernel/own-node.ts';
import { commitBelowContainers } from '../kernel/parents.ts';
import type { CallSignal } from '../kernel/parents.ts';
import { join, nameOf } from '../kernel/paths.ts';
import { retry } from '../kernel/retry.ts';
import { withRetries, withoutTimeout } from '../kernel/scopes.ts';
import { inOrder } from '../kernel/sequence.ts';
import { permitsDir, throwIfStrangePermits } from '../kernel/strangers.ts';
import { isAmbiguous, isLostRace, needsWritableServer, wasNotApplied } from '../kernel/transient.ts';
import { setAt } from '../kernel/versions.ts';
import { contendersOf, acquireInOrder, tryAcquireInOrder } from '../kernel/wait-queue.ts';
import type { LineOptions, WaitQueueSpec } from '../kernel/wait-queue.ts';
import { Waiter } from '../kernel/waiter.ts';

/** Options of a semaphore. */
export interface SemaphoreOptions extends LineOptions {
  /** Number of permits if the semaphore is new. It is stored at the path; change it with `resize`. */
  readonly permits: number;
}
/** Options of `acquire` and `tryAcquire`. */
export interface AcquireOptions extends CallSignal {
  /**
   * Number of permits to take at once.
   * @default 1
   */
  readonly permits?: number | undefined;
}

const base = 'lease-';

const known: Checks<SemaphoreOptions> = { ...contenderChecks, permits: kinds.count };
const acquireChecks: Checks<AcquireOptions> = { ...signalChecks, permits: kinds.count };

/** A counting semaphore, see `semaphore`. */
export class Semaphore {
  /** Path of the semaphore. */
  readonly path: string;
  readonly #zk: Client;
  readonly #options: SemaphoreOptions;
  readonly #line: WaitQueueSpec;
  readonly #leases: string;

  /** @internal */
  constructor(zk: Client, path: string, options: SemaphoreOptions) {
    checkRecipe('a semaphore', { zk, path, options }, known, ['permits']);
    this.#zk = withRetries(zk);
    this.path = path;
    this.#options = options;
    this.#leases = join(path, permitsDir);
    const dir = join(path, 'locks');
    this.#line = {
      ...options,
      dir,
      names: lockNames(),
      handsOver: true,
      hold: (client, own) => new Hold(client, own, options),
    };
  }

  /**
   * Waits for the permits, in the order of the calls. `release` returns all of them.
   * @throws RangeError when the semaphore has fewer permits
   */
  async acquire(options: AcquireOptions = {}): Promise<Hold> {
    const { permits = 1, signal } = checked('acquire', options, acquireChecks);
    await this.size({ signal });
    for (let zk = this.#zk; ; zk = withoutTimeout(zk)) {
      const turn = await acquireInOrder(zk, this.#line, signal);
      try {
        const hold = await this.#takeWhenFree(turn, permits, 'wait', signal);
        if (hold !== null) return hold;
      } catch (error) {
        // The session expired and took our node with it: rejoin the queue.
        if (!(error instanceof LostError) || error.reason !== 'session') throw error;
      } finally {
        turn.abandon();
      }
    }
  }

  /** Takes the permits if enough are free and no other process is waiting; otherwise returns null at once. */
  async tryAcquire(options: AcquireOptions = {}): Promise<Hold | null> {
    const { permits = 1, signal } = checked('tryAcquire', options, acquireChecks);
    await this.size({ signal });
    const turn = await tryAcquireInOrder(this.#zk, this.#line, signal);
    if (turn === null) return null;
    try {
      return await this.#takeWhenFree(turn, permits, 'give up', signal);
    } finally {
      turn.abandon();
    }
  }

  /** Lists the holders, once for each permit. */
  async holders(options: CallSignal = {}): Promise<Contender[]> {
    const signal = signalOf('holders', options);
    await throwIfStrangePermits(this.#zk, this.path, signal);
    return await contendersOf(this.#zk, this.#leases, [base], signal);
  }

  /** Returns the total number of permits. */
  async size(options: CallSignal = {}): Promise<number> {
    const signal = signalOf('size', options);
    for (;;) {
      try {
        const { data, stat } = await this.#zk.get(this.path, { signal });
        if (data.length === 0 && !(await this.#storeSize(stat.version, signal))) continue;
        return sizeFrom(data) ?? this.#options.permits;
      } catch (error) {
        if (!ZkError.is(error, 'NoNode')) throw error;
      }
      const { acl = 'open', permits } = this.#options;
      try {
        await this.#zk.create(this.path, String(permits), { acl, parents: 'container', parentsAcl: acl, signal });
      } catch (error) {
        if (!ZkError.is(error, 'NodeExists') && !wasNotApplied(error) && !isAmbiguous(error)) throw error;
        signal?.throwIfAborted();
      }
    }
  }

  /**
   * Stores our number in a root that someone else has created, or each process would go by its own. False if the root
   * must be read again.
   */
  async #storeSize(version: number, signal: AbortSignal | undefined): Promise<boolean> {
    try {
      await setAt(this.#zk, this.path, String(this.#options.permits), { version, signal });
      return true;
    } catch (error) {
      signal?.throwIfAborted();
      if (isLostRace(error) || isAmbiguous(error)) return false;
      // The processes may be allowed to write only below the root.
      if (ZkError.is(error, 'NoAuth') || needsWritableServer(error)) return true;
      throw error;
    }
  }

  /** Changes the total number of permits. Permits that are taken stay valid. */
  async resize(permits: number, options: CallSignal = {}): Promise<void> {
    const signal = signalOf('resize', options);
    checkCount('permits', permits);
    const { acl = 'open' } = this.#options;
    const made = { acl, parents: 'container', parentsAcl: acl, signal } as const;
    await retry(this.#zk, () => this.#zk.put(this.path, String(permits), made), signal);
  }

  async #takeWhenFree(
    turn: Hold,
    permits: number,
    otherwise: 'wait' | 'give up',
    signal?: AbortSignal,
  ): Promise<Hold | null> {
    const zk = otherwise === 'wait' ? withoutTimeout(this.#zk) : this.#zk;
    using waiter = new Waiter(zk, this.path, signal);
    turn.signal.addEventListener('abort', waiter.notify, { once: true });
    while (!(await this.#areFree(zk, permits, waiter))) {
      if (otherwise === 'give up') return null;
      // The turn may have been lost before the listener was added.
      if (!turn.signal.aborted) await waiter.wait();
      turn.throwIfLost();
    }
    const leases = await this.#createLeases(zk, turn, { permits, signal: waiter.signal });
    // Curator counts every child of `leases` as a permit.
    const hold = new Hold(this.#zk, leases, { ...this.#options, receiptsIn: this.path });
    try {
      if (await hold.confirm(waiter.signal)) return hold;
      throw hold.signal.reason;
    } catch (error) {
      abandonAll(this.#zk, leases);
      throw error;
    }
  }

  /** True if enough permits are free. Watches the lease nodes and the root, which stores the total. */
  async #areFree(zk: Client, permits: number, waiter: Waiter): Promise<boolean> {
    const watched = { watch: waiter.notify, signal: waiter.signal };
    const reading = zk.get(this.path, watched).catch((error: unknown) => {
      throw asLoss(error, this);
    });
    const checking = throwIfStrangePermits(zk, this.path, waiter.signal);
    const [{ data }, taken] = await Promise.all([reading, this.#count(zk, watched), checking]);
    const size = sizeFrom(data) ?? this.#options.permits;
    if (permits > size) throw new RangeError(`cannot acquire ${permits} permits of ${this.path}: its size is ${size}`);
    return taken + permits <= size;
  }

  async #count(zk: Client, watched: { readonly watch: () => void; readonly signal: AbortSignal }): Promise<number> {
    try {
      return inOrder((await zk.children(this.#leases, watched)).children, [base]).length;
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return 0;
      throw error;
    }
  }

  /** Takes all permits in one transaction, provided that this client is still first in the wait queue. */
  async #createLeases(
    zk: Client,
    turn: Hold,
    { permits, signal }: { readonly permits: number; readonly signal: AbortSignal },
  ): Promise<OwnNode[]> {
    const data = JSON.stringify(identityOf(zk, this.#options));
    const { acl = 'open' } = this.#options;
    for (;;) {
      const id = zk.clock.uuid();
      const path = join(this.#leases, protectedName(id, base));
      const fill = (tx: ReturnType<Client['multi']>) => {
        for (let i = 0; i < permits; i++) tx.create(path, data, { mode: 'ephemeralSequential', acl });
        return whileHolding(turn, tx);
      };
      try {
        const made: readonly unknown[] = await commitBelowContainers(zk, this.#leases, fill, { acl, signal });
        return (made as readonly (Created | null)[])
          .filter((created) => created !== null)
          .map((created) => ownNode(this.#leases, nameOf(created.path), created.stat));
      } catch (error) {
        if (ZkError.is(error, 'SessionExpired')) throw new LostError(turn.path, 'session');
        if (!isAmbiguous(error)) throw asLoss(error, turn);
        try {
          signal.throwIfAborted();
          const found = await findAttempt(zk, this.#leases, id, signal);
          turn.throwIfLost();
          if (found.length === permits) return found;
          if (found.length > 0) throw new LostError(this.#leases, 'deleted', 'one of its new permits was deleted');
        } catch (thrown) {
          abandonAttempt(this.#zk, this.#leases, id, turn.session);
          throw thrown;
        }
      }
    }
  }
}

function sizeFrom(data: Uint8Array): number | null {
  const text = new TextDecoder().decode(data);
  return /^\d+$/.test(text) ? Number(text) : null;
}

/**
 * A counting semaphore: limits the number of concurrent holders.
 * @example
 * await using permit = await semaphore(zk, '/limits/exports', { permits: 3 }).acquire();
 */
export const semaphore = (zk: Client, path: string, options: SemaphoreOptions): Semaphore =>
  new Semaphore(zk, path, options);
