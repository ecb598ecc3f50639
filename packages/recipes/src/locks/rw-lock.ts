// A lock for many readers or one writer. Both wait in one queue: a reader for the last writer before it, a writer for its
// predecessor, so writers do not starve. Compatible with Curator's InterProcessReadWriteLock and, with `names: 'kazoo'`, with
// kazoo's ReadLock and WriteLock.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { releasing } from '../kernel/cleanup.ts';
import { DeadlockError } from '../kernel/errors.ts';
import { Hold } from '../kernel/hold.ts';
import { identityOf } from '../kernel/identity.ts';
import type { Contender } from '../kernel/identity.ts';
import { protectedName, rwNames } from '../kernel/names.ts';
import type { NodeNames, RwNames } from '../kernel/names.ts';
import { checkRecipe, checked, contenderChecks, namesCheck, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import { abandon } from '../kernel/own-node.ts';
import type { OwnNode } from '../kernel/own-node.ts';
import type { CallSignal } from '../kernel/parents.ts';
import { join } from '../kernel/paths.ts';
import { heldHere, runHolding } from '../kernel/reentrancy.ts';
import { withRetries, forFinishing } from '../kernel/scopes.ts';
import { formatSequence, sequenceOf } from '../kernel/sequence.ts';
import { runCallback, runChecks, unlessLost } from '../kernel/stop.ts';
import type { RunOptions } from '../kernel/stop.ts';
import { contendersOf, acquireInOrder, tryAcquireInOrder } from '../kernel/wait-queue.ts';
import type { LineOptions, WaitQueueSpec } from '../kernel/wait-queue.ts';
import { abortable } from '../kernel/waiter.ts';

/** Options of a read/write lock. */
export interface RwLockOptions extends LineOptions {
  /**
   * Naming scheme of the nodes, for compatibility with Curator or kazoo.
   * @default 'curator'
   */
  readonly names?: NodeNames | undefined;
}

type Kind = 'read' | 'write';

const known: Checks<RwLockOptions> = { ...contenderChecks, names: namesCheck };

/** A read/write lock that this process holds for writing. */
export class HeldWrite extends Hold {
  readonly #zk: Client;
  readonly #own: OwnNode;
  readonly #names: RwNames;
  readonly #options: RwLockOptions;

  /** @internal */
  constructor(zk: Client, own: OwnNode, names: RwNames, options: RwLockOptions) {
    super(zk, own, options);
    this.#zk = zk;
    this.#own = own;
    this.#names = names;
    this.#options = options;
  }

  /** Converts this lock to a read lock. No other writer gets it in between. */
  async downgrade(options: CallSignal = {}): Promise<Hold> {
    const signal = signalOf('downgrade', options);
    signal?.throwIfAborted();
    this.throwIfLost();
    const { dir, session } = this.#own;
    const sequence = sequenceOf(this.#own.name, this.#names.write.bases[0])!;
    const name = protectedName(this.#zk.clock.uuid(), this.#names.read.own) + formatSequence(sequence);
    const path = join(dir, name);
    const data = JSON.stringify(identityOf(this.#zk, this.#options));
    // The read lock keeps the write lock's queue position and fencing token.
    const node = { dir, name, path, session, czxid: this.token };
    const replaced = this.releaseWith(() => this.#replace(path, data));
    await abortable(replaced, signal).catch((error: unknown) => {
      // The downgrade may commit after an abort, or before a refused retry. Nobody holds the read-lock node then.
      const drop = (): void => abandon(this.#zk, node);
      replaced.then(drop, drop);
      // Readers may get in before the response arrives.
      if (this.state === 'releasing') this.abandon();
      throw error;
    });
    const read = new Hold(this.#zk, node, this.#options);
    try {
      if (!(await read.confirm(signal))) throw read.signal.reason;
      return read;
    } catch (error) {
      abandon(this.#zk, node);
      throw error;
    }
  }

  /** Downgrades the lock: replaces our write-lock node with a read-lock node, exactly once. */
  async #replace(path: string, data: string): Promise<void> {
    const { session } = this.#own;
    for (let isInDoubt = false; ; isInDoubt = true) {
      const tx = forFinishing(this.#zk).multi();
      tx.create(path, data, { mode: 'ephemeral', acl: this.#options.acl ?? 'open' }).delete(this.path);
      try {
        await tx.commit({ pin: session });
        return;
      } catch (error) {
        // NodeExists on a retry means that the first attempt was committed.
        if (isInDoubt && ZkError.is(error, 'NodeExists')) return;
        if (!ZkError.is(error, 'ConnectionLoss') || this.#zk.state === 'closed') throw error;
      }
    }
  }
}

const kindOf = (held: Hold): Kind => (held instanceof HeldWrite ? 'write' : 'read');

/** A lock for many readers or one writer, see `rwLock`. */
export class RwLock {
  /** Path of the lock. */
  readonly path: string;
  readonly #zk: Client;
  readonly #specs: { readonly read: WaitQueueSpec; readonly write: WaitQueueSpec<HeldWrite> };

  /** @internal */
  constructor(zk: Client, path: string, options: RwLockOptions = {}) {
    checkRecipe('a read/write lock', { zk, path, options }, known);
    this.#zk = withRetries(zk);
    this.path = path;
    const names = rwNames(options.names);
    const bases = [...names.write.bases, ...names.read.bases];
    this.#specs = {
      read: {
        ...options,
        dir: path,
        names: { own: names.read.own, bases },
        blockedBy: names.write.bases,
        hold: (client, own) => new Hold(client, own, options),
      },
      write: {
        ...options,
        dir: path,
        names: { own: names.write.own, bases },
        hold: (client, own) => new HeldWrite(client, own, names, options),
      },
    };
  }

  /** Waits for the lock and takes it for reading. */
  async acquireRead(options: CallSignal = {}): Promise<Hold> {
    const signal = signalOf('acquireRead', options);
    this.#throwIfReentrant('read');
    return await acquireInOrder(this.#zk, this.#specs.read, signal);
  }

  /** Waits for the lock and takes it for writing. */
  async acquireWrite(options: CallSignal = {}): Promise<HeldWrite> {
    const signal = signalOf('acquireWrite', options);
    this.#throwIfReentrant('write');
    return await acquireInOrder(this.#zk, this.#specs.write, signal);
  }

  /** Takes the lock for reading if no writer has it or waits for it; otherwise returns null at once. */
  async tryAcquireRead(options: CallSignal = {}): Promise<Hold | null> {
    const signal = signalOf('tryAcquireRead', options);
    this.#throwIfReentrant('read');
    return await tryAcquireInOrder(this.#zk, this.#specs.read, signal);
  }

  /** Takes the lock for writing if it is free; otherwise returns null at once. */
  async tryAcquireWrite(options: CallSignal = {}): Promise<HeldWrite | null> {
    const signal = signalOf('tryAcquireWrite', options);
    this.#throwIfReentrant('write');
    return await tryAcquireInOrder(this.#zk, this.#specs.write, signal);
  }

  /** Runs `work` while holding the lock for reading. Inside `runRead` or `runWrite`, it uses the lock that is held. */
  async runRead<R>(work: (held: Hold) => Promise<R> | R, options: RunOptions = {}): Promise<R> {
    return await this.#run('read', work, checked('runRead', options, runChecks));
  }

  /**
   * Runs `work` while holding the lock for writing. Inside `runWrite`, it uses the lock that is held.
   * @throws DeadlockError inside `runRead`, because it would wait for itself
   */
  async runWrite<R>(work: (held: Hold) => Promise<R> | R, options: RunOptions = {}): Promise<R> {
    return await this.#run('write', work, checked('runWrite', options, runChecks));
  }

  /** Lists all processes that hold the lock or wait for it, in order. */
  async contenders(options: CallSignal = {}): Promise<Contender[]> {
    const signal = signalOf('contenders', options);
    return await contendersOf(this.#zk, this.path, this.#specs.read.names.bases, signal);
  }

  async #run<R>(kind: Kind, work: (held: Hold) => Promise<R> | R, options: RunOptions): Promise<R> {
    const { signal } = options;
    signal?.throwIfAborted();
    const outer = this.#heldHere();
    const run = (held: Hold): Promise<R> => runHolding(this.#zk, this.#key, held, () => unlessLost(held, work));
    if (outer !== undefined && (kind === 'read' || kindOf(outer) === 'write')) return await run(outer);
    const acquiring = kind === 'read' ? this.acquireRead({ signal }) : this.acquireWrite({ signal });
    await using turn = releasing(this.#zk, await acquiring, signal);
    return await runCallback(this.#zk, this.path, options, () => run(turn.held));
  }

  #throwIfReentrant(kind: Kind): void {
    const outer = this.#heldHere();
    if (outer === undefined) return;
    throw new DeadlockError(
      `${this.path} is held for ${kindOf(outer)} by the calling code, so acquiring it for ${kind} could deadlock`,
    );
  }

  get #key(): string {
    return `rw ${this.#zk.fullPath(this.path)}`;
  }

  #heldHere(): Hold | undefined {
    return heldHere(this.#zk, this.#key);
  }
}

/**
 * A lock that many processes can hold for reading, or one for writing.
 * @example
 * const rw = rwLock(zk, '/locks/index');
 * await rw.runRead(() => search());
 * await rw.runWrite(() => rebuild());
 */
export const rwLock = (zk: Client, path: string, options: RwLockOptions = {}): RwLock => new RwLock(zk, path, options);
