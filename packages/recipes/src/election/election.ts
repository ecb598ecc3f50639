// Leader election: the candidate with the lowest sequence number leads. Compatible with Curator's LeaderLatch.

import { ZkError, kinds } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { delayAfter, longestDelay, retryChecks } from '../kernel/backoff.ts';
import type { RetryOptions } from '../kernel/backoff.ts';
import { releasingLater } from '../kernel/cleanup.ts';
import { RecipeError } from '../kernel/errors.ts';
import type { LostError } from '../kernel/errors.ts';
import { Hold } from '../kernel/hold.ts';
import type { Contender } from '../kernel/identity.ts';
import { electionNames } from '../kernel/names.ts';
import type { NodeNames } from '../kernel/names.ts';
import { checkRecipe, checked, contenderChecks, loopChecks, namesCheck, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { CallSignal } from '../kernel/parents.ts';
import { join } from '../kernel/paths.ts';
import { runHolding } from '../kernel/reentrancy.ts';
import { isAbortOf, report } from '../kernel/report.ts';
import { withRetries, withoutTimeout, throwIfOffline } from '../kernel/scopes.ts';
import { limitBodies, runCallback, runChecks, unlessLost } from '../kernel/stop.ts';
import type { RunOptions } from '../kernel/stop.ts';
import { endOnAbort } from '../kernel/timeouts.ts';
import type { LoopOptions } from '../kernel/timeouts.ts';
import { needsWritableServer } from '../kernel/transient.ts';
import { contendersOf, acquireInOrder } from '../kernel/wait-queue.ts';
import type { LineOptions, WaitQueueSpec } from '../kernel/wait-queue.ts';
import { Waiter, abortable, pause } from '../kernel/waiter.ts';

/** Options of an election. */
export interface ElectionOptions extends LineOptions {
  /**
   * Naming scheme of the nodes, for compatibility with Curator or kazoo.
   * @default 'curator'
   */
  readonly names?: NodeNames | undefined;
}

/** Options of `election(…).run`. */
export interface ElectionRunOptions extends RunOptions, RetryOptions {
  /**
   * Receives the error of work that will run again, because it failed after its term ended, or its node was deleted. The
   * default is a process warning.
   */
  readonly onError?: ((error: unknown) => unknown) | undefined;
}

const electionRunChecks: Checks<ElectionRunOptions> = { ...runChecks, ...retryChecks, onError: kinds.callback };
const known: Checks<ElectionOptions> = { ...contenderChecks, names: namesCheck };

/** A term as leader. Stop leading as soon as `signal` aborts. */
export class Term implements AsyncDisposable {
  readonly #hold: Hold;

  /** @internal */
  constructor(hold: Hold) {
    this.#hold = hold;
  }

  /** Fencing token: larger for every later term. */
  get token(): bigint {
    return this.#hold.token;
  }
  /** Aborts with a LostError when the term ends. */
  get signal(): AbortSignal {
    return this.#hold.signal;
  }
  /** Throws a LostError if the term has ended. Reliable even after the event loop was blocked. */
  throwIfLost(): void {
    this.#hold.throwIfLost();
  }
  /** Makes a transaction conditional: it fails unless this term still lasts. */
  guard: Hold['guard'] = (tx) => this.#hold.guard(tx);

  /** Asks a server whether this term still lasts. */
  verify(): Promise<boolean> {
    return this.#hold.verify();
  }

  /** Ends the term. */
  resign(): Promise<void> {
    return this.#hold.release();
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.resign();
  }
}

/** An election of one leader, see `election`. */
export class Election {
  /** Path of the election. */
  readonly path: string;
  readonly #zk: Client;
  readonly #spec: WaitQueueSpec;

  /** @internal */
  constructor(zk: Client, path: string, options: ElectionOptions = {}) {
    checkRecipe('an election', { zk, path, options }, known);
    this.#zk = withRetries(zk);
    this.path = path;
    const names = electionNames(options.names);
    this.#spec = { ...options, dir: path, names, hold: (client, own) => new Hold(client, own, options) };
  }

  /** Waits until this process is the leader. */
  async campaign(options: CallSignal = {}): Promise<Term> {
    const signal = signalOf('campaign', options);
    return new Term(await acquireInOrder(this.#zk, this.#spec, signal));
  }

  /**
   * Yields each term of this process until `signal` aborts. The process becomes a candidate again only after the body of the
   * loop has finished, so two terms never overlap in one process.
   * @example
   * for await (const term of election(zk, '/leader').terms({ signal })) await lead(term);
   */
  terms(options: LoopOptions & RunOptions = {}): AsyncGenerator<Term, void> {
    const { signal } = checked('terms', options, { ...loopChecks, ...runChecks });
    return endOnAbort(options, limitBodies(this.#zk, this.path, options, this.#terms(signal)));
  }

  async *#terms(signal: AbortSignal | undefined): AsyncGenerator<Term, void> {
    for (;;) {
      await using turn = releasingLater(this.#zk, await this.#nextTerm(withoutTimeout(this.#zk), signal), signal);
      yield new Term(turn.held);
    }
  }

  /**
   * Waits until this process is the leader, and runs `work`. If the term ends before `work` does, it runs again in the next
   * term. Work that deletes the election's nodes itself resigns.
   * @returns the result of `work`
   */
  async run<R>(work: (term: Term) => Promise<R> | R, options: ElectionRunOptions = {}): Promise<R> {
    const { signal, onError } = checked('run', options, electionRunChecks);
    for (let zk = this.#zk, failures = 0; ; zk = withoutTimeout(zk)) {
      if (failures > 0) await pause(zk, delayAfter(zk, failures, options), signal);
      await using turn = releasingLater(this.#zk, await this.#nextTerm(zk, signal), signal);
      const { held } = turn;
      const since = zk.clock.now();
      const lead = (): Promise<R> => runHolding(zk, `term ${held.path}`, held, () => unlessLost(new Term(held), work));
      try {
        return await runCallback(zk, this.path, options, lead);
      } catch (error) {
        // Work that failed because its term ended is repeated in the next one.
        if (signal?.aborted === true || (await abortable(held.verify(), signal).catch(() => true))) throw error;
        const isInterrupted = isAbortOf(held.signal, error);
        // Work that interrupts itself by a delete would do so in every term.
        if (isInterrupted && held.isDeletedByHolder) throw error;
        if (zk.clock.now() - since > longestDelay(options)) failures = 0;
        const isRoutine = isInterrupted && (held.signal.reason as LostError).reason !== 'deleted';
        failures = isRoutine ? 0 : failures + 1;
        if (failures > 0) report(`the leader of ${this.path} failed after its term ended`, error, onError);
      }
    }
  }

  /** A candidate whose node is deleted campaigns again, as a leader does. It also waits out a read-only server. */
  async #nextTerm(client: Client, signal: AbortSignal | undefined): Promise<Hold> {
    for (let zk = client; ; zk = withoutTimeout(zk)) {
      try {
        return await acquireInOrder(zk, this.#spec, signal);
      } catch (error) {
        if (signal?.aborted === true) throw error;
        if (!RecipeError.is(error, 'Lost') && !needsWritableServer(error)) throw error;
      }
    }
  }

  /** Returns the leader; null when there is none. */
  async current(options: CallSignal = {}): Promise<Contender | null> {
    const signal = signalOf('current', options);
    return (await this.candidates({ signal }))[0] ?? null;
  }

  /** Lists all candidates, the leader first. */
  async candidates(options: CallSignal = {}): Promise<Contender[]> {
    const signal = signalOf('candidates', options);
    return await contendersOf(this.#zk, this.path, this.#spec.names.bases, signal);
  }

  /** Yields the current leader and then every new one, until `signal` aborts. Yields null while there is none. */
  observe(options: LoopOptions = {}): AsyncGenerator<Contender | null, void> {
    const { signal } = checked('observe', options, loopChecks);
    return endOnAbort(options, this.#observe(signal));
  }

  async *#observe(signal: AbortSignal | undefined): AsyncGenerator<Contender | null, void> {
    using waiter = new Waiter(this.#zk, this.path, signal);
    throwIfOffline(this.#zk, this.path);
    let last: string | null | undefined;
    for (;;) {
      const leader = await this.#refresh(waiter);
      if ((leader?.node ?? null) !== last) {
        last = leader?.node ?? null;
        yield leader;
      }
      await waiter.wait();
    }
  }

  /** Finds the leader and watches its node. If there is none, watches the list of candidates. */
  async #refresh(waiter: Waiter): Promise<Contender | null> {
    const watched = { watch: waiter.notify, signal: waiter.signal };
    const zk = withoutTimeout(this.#zk);
    const current = async (): Promise<Contender | null> =>
      (await contendersOf(zk, this.path, this.#spec.names.bases, waiter.signal))[0] ?? null;
    for (;;) {
      const leader = await current();
      try {
        if (leader !== null) {
          await zk.get(join(this.path, leader.node), watched);
          return leader;
        }
        const { children } = await zk.children(this.path, watched);
        if (children.length === 0) return null;
        if ((await current()) === null) return null;
      } catch (error) {
        if (!ZkError.is(error, 'NoNode')) throw error;
        // The path does not exist yet: wait for its creation.
        if (leader === null && (await zk.exists(this.path, watched)) === null) return null;
      }
    }
  }
}

/**
 * Elects one process as the leader. Another one takes over when it ends or loses its session.
 * @example
 * await election(zk, '/services/billing/leader').run(async ({ signal }) => bill({ signal }));
 */
export const election = (zk: Client, path: string, options: ElectionOptions = {}): Election =>
  new Election(zk, path, options);
