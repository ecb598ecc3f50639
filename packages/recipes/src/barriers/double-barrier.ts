// A double barrier: all parties begin together and finish together. It can be used repeatedly. Every round has a number,
// which is the data of the root, and nodes of its own.
//
//   <path>                          number of the current round
//   <path>/<round>                  version 0 until the round is full; joining requires that
//   <path>/<round>/ready            exists when the round is full; lists the nodes of its parties
//   <path>/<round>/m/<id>-<number>  one ephemeral node for each party, in the order of arrival

import { kinds, ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { LostError } from '../kernel/errors.ts';
import { Hold } from '../kernel/hold.ts';
import { identityOf } from '../kernel/identity.ts';
import { checkRecipe, contenderChecks, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import { abandon, abandonAttempt, findAttempt, ownNode, removeOwn } from '../kernel/own-node.ts';
import type { OwnNode } from '../kernel/own-node.ts';
import type { CallSignal } from '../kernel/parents.ts';
import { join, nameOf, parentOf } from '../kernel/paths.ts';
import { retry } from '../kernel/retry.ts';
import { withRetries, withoutTimeout } from '../kernel/scopes.ts';
import { inOrder } from '../kernel/sequence.ts';
import { withOutageTimeout } from '../kernel/timeouts.ts';
import { isAmbiguous, isRace, wasNotApplied } from '../kernel/transient.ts';
import { setAt, uncheckableVersion } from '../kernel/versions.ts';
import type { LineOptions } from '../kernel/wait-queue.ts';
import { Waiter, abortable } from '../kernel/waiter.ts';

/** Separates the id of a party from the sequence number in its node name. */
const partySeparator = '-party-';

/** Options of a double barrier. */
export interface DoubleBarrierOptions extends LineOptions {
  /** Number of processes that take part in a round. */
  readonly parties: number;
}

interface Round {
  readonly number: number;
  /** Data version of the barrier's root node, which stores the round number. */
  readonly version: number;
  readonly path: string;
  readonly members: string;
}

const known: Checks<DoubleBarrierOptions> = { ...contenderChecks, parties: kinds.count };

/** Membership in a round of the barrier, from `enter` to `leave`. */
export class Entered implements AsyncDisposable {
  readonly #zk: Client;
  readonly #hold: Hold;
  readonly #leave: (signal: AbortSignal | undefined) => Promise<void>;

  /** @internal */
  constructor(zk: Client, hold: Hold, leave: (signal: AbortSignal | undefined) => Promise<void>) {
    this.#zk = zk.scope('/', { callTimeout: Math.max(zk.callTimeout, zk.session?.timeoutMs ?? 0) });
    this.#hold = hold;
    this.#leave = leave;
  }

  /** Aborts with a LostError when this process loses its barrier node: other participants no longer wait for it. */
  get signal(): AbortSignal {
    return this.#hold.signal;
  }
  /** Throws a LostError if this process has lost its barrier node. Reliable even after the event loop was blocked. */
  throwIfLost(): void {
    this.#hold.throwIfLost();
  }

  /** Makes a transaction conditional: it fails unless this process is still inside the barrier. */
  guard: Hold['guard'] = (tx) => this.#hold.guard(tx);

  /** Waits until all parties call `leave`. Without a signal, it rejects if an outage outlasts the session and `callTimeout`. */
  async leave(options: CallSignal = {}): Promise<void> {
    const signal = signalOf('leave', options);
    if (signal !== undefined) return await this.#leave(signal);
    await withOutageTimeout(this.#zk, this.#hold.path, undefined, this.#leave);
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }
}

/** A barrier that processes enter together and leave together, see `doubleBarrier`. */
export class DoubleBarrier {
  /** Path of the barrier. */
  readonly path: string;
  /** Client with the caller's timeout, for joining a round. `#zk` has none, so that later calls survive an outage. */
  readonly #caller: Client;
  readonly #zk: Client;
  readonly #options: DoubleBarrierOptions;

  /** @internal */
  constructor(zk: Client, path: string, options: DoubleBarrierOptions) {
    checkRecipe('a double barrier', { zk, path, options }, known, ['parties']);
    this.#caller = withRetries(zk);
    this.#zk = withoutTimeout(zk);
    this.path = path;
    this.#options = options;
  }

  /** Waits until all parties have called `enter`. */
  async enter(options: CallSignal = {}): Promise<Entered> {
    const signal = signalOf('enter', options);
    for (let zk = this.#caller; ; zk = this.#zk) {
      const round = await this.#currentRound(zk, signal);
      const own = await this.#join(round, signal);
      if (own === null) {
        await this.#roundOver(round, signal);
        continue;
      }
      try {
        const hold = await this.#untilReady(round, own, signal);
        if (hold === 'surplus') {
          await abortable(removeOwn(this.#zk, own), signal);
          await this.#roundOver(round, signal);
        } else if (hold !== null)
          return new Entered(this.#caller, hold, (leaving) => this.#leave(round, own, hold, leaving));
      } catch (error) {
        abandon(this.#zk, own);
        throw error;
      }
      // The session expired and took our node with it: join again.
    }
  }

  async #currentRound(zk: Client, signal?: AbortSignal): Promise<Round> {
    const { acl = 'open' } = this.#options;
    for (;;) {
      try {
        const { data, stat } = await zk.get(this.path, { signal });
        if (stat.version === uncheckableVersion) {
          // Opening a round checks the version.
          const rewrite = () => setAt(zk, this.path, data, { version: stat.version, signal });
          await this.#ignoring(['BadVersion'], rewrite, signal);
          continue;
        }
        const number = Number(new TextDecoder().decode(data) || '0');
        const path = join(this.path, String(number));
        return { number, version: stat.version, path, members: join(path, 'm') };
      } catch (error) {
        if (!ZkError.is(error, 'NoNode')) throw error;
      }
      await this.#ignoring(
        ['NodeExists'],
        () => this.#zk.create(this.path, '0', { acl, parents: 'container', parentsAcl: acl, signal }),
        signal,
      );
    }
  }

  /** Creates our node in this round. Returns null when the round is full or over. */
  async #join(round: Round, signal?: AbortSignal): Promise<OwnNode | null> {
    const { acl = 'open' } = this.#options;
    const data = JSON.stringify(identityOf(this.#zk, this.#options));
    for (;;) {
      const id = this.#zk.clock.uuid();
      const before = this.#zk.session?.id ?? null;
      try {
        const tx = this.#zk.multi().check(round.path, 0);
        const mode = 'ephemeralSequential';
        const [, made] = await tx
          .create(join(round.members, id + partySeparator), data, { mode, acl })
          .commit({ signal });
        return ownNode(round.members, nameOf(made.path), made.stat);
      } catch (error) {
        if (ZkError.is(error, 'BadVersion')) return null;
        if (ZkError.is(error, 'NoNode')) {
          if (!(await this.#open(round, signal))) return null;
        } else if (isAmbiguous(error)) {
          const found = await this.#findOwn(round, id, before ?? this.#zk.session?.id ?? null, signal);
          if (found !== null) return found;
        } else if (!wasNotApplied(error)) throw error;
      }
    }
  }

  async #findOwn(
    { members }: Round,
    id: string,
    session: bigint | null,
    signal?: AbortSignal,
  ): Promise<OwnNode | null> {
    try {
      signal?.throwIfAborted();
      const [found] = await findAttempt(this.#zk, members, id, signal);
      if (found?.session === this.#zk.session?.id) return found ?? null;
      abandonAttempt(this.#zk, members, id, session);
      return null;
    } catch (thrown) {
      abandonAttempt(this.#zk, members, id, session);
      throw thrown;
    }
  }

  /** Creates the nodes of a barrier round. Returns false if that round is no longer the current one. */
  async #open(round: Round, signal?: AbortSignal): Promise<boolean> {
    const { acl = 'open' } = this.#options;
    const tx = this.#zk.multi().check(this.path, round.version);
    tx.create(round.path, '', { acl }).create(round.members, '', { acl });
    try {
      await retry(this.#zk, () => tx.commit({ signal }), signal);
      return true;
    } catch (error) {
      if (!isRace(error)) throw error;
      return ZkError.is(error, 'NodeExists');
    }
  }

  /** Waits until all parties have joined. Returns `surplus` if we are not among them, null if our session expired. */
  async #untilReady(round: Round, own: OwnNode, signal?: AbortSignal): Promise<Hold | 'surplus' | null> {
    using waiter = new Waiter(this.#zk, this.path, signal);
    const ready = join(round.path, 'ready');
    const hold = new Hold(this.#zk, own, this.#options);
    for (;;) {
      if (this.#zk.session?.id !== own.session) return null;
      // The watch is set before the list is read, so that no change in between is missed.
      if ((await this.#zk.exists(ready, { watch: waiter.notify, signal: waiter.signal })) !== null) break;
      const children = await this.#members(own, waiter.signal);
      if (!children.includes(own.name)) {
        if (this.#zk.session?.id !== own.session) return null;
        throw new LostError(own.path, 'deleted', 'the participant node was deleted while it waited');
      }
      const first = inOrder(children, [partySeparator]).slice(0, this.#options.parties);
      if (first.length < this.#options.parties) await this.#untilGone(own.path, waiter);
      else
        await this.#fill(
          round,
          first.map(({ name }) => name),
          waiter.signal,
        );
    }
    if (!(await this.#isParty(ready, own, waiter.signal))) return 'surplus';
    if (await hold.confirm(waiter.signal)) return hold;
    if (this.#zk.session?.id !== own.session) return null;
    throw hold.signal.reason;
  }

  async #isParty(ready: string, own: OwnNode, signal: AbortSignal): Promise<boolean> {
    try {
      const { data } = await this.#zk.get(ready, { signal });
      return (JSON.parse(new TextDecoder().decode(data)) as unknown[]).includes(own.name);
    } catch (error) {
      // NoNode means that the barrier round has ended without us: it could not have ended had we been a participant.
      if (ZkError.is(error, 'NoNode')) return false;
      throw error;
    }
  }

  /** Opens the barrier for the participants in `first`, provided that all their nodes still exist. */
  async #fill(round: Round, first: readonly string[], signal: AbortSignal): Promise<void> {
    const { acl = 'open' } = this.#options;
    const tx = this.#zk.multi();
    for (const name of first) tx.check(join(round.members, name), 'any');
    tx.set(round.path, '', { version: 0 }).create(join(round.path, 'ready'), JSON.stringify(first), { acl });
    await this.#ignoring(['NoNode', 'BadVersion', 'NodeExists'], () => tx.commit({ signal }), signal);
  }

  async #leave(round: Round, own: OwnNode, hold: Hold, signal?: AbortSignal): Promise<void> {
    try {
      using waiter = new Waiter(this.#zk, this.path, signal);
      for (;;) {
        const names = await this.#members(own, waiter.signal);
        // This party has not left, so the round was deleted, and the others may still be working.
        const hasLeft = hold.state === 'releasing' || hold.state === 'released' || this.#zk.session?.id !== own.session;
        if (names.length === 0 && !hasLeft) throw new LostError(own.path, 'deleted');
        const [first] = names;
        const isIn = names.includes(own.name) && hold.state === 'held';
        if (isIn && names.length > 1 && first === own.name) {
          // The participant that joined first leaves last, so all other participants need to watch only its node.
          await this.#untilGone(join(round.members, names.at(-1)!), waiter);
          continue;
        }
        if (names.includes(own.name)) await abortable(hold.release(), signal);
        if (names.length === 0 || (isIn && names.length === 1)) return await this.#close(round, waiter.signal);
        await this.#untilGone(join(round.members, first), waiter);
      }
    } finally {
      hold.abandon();
    }
  }

  /** The parties of our round. It has none if it was deleted, even if a later one has the same number. */
  async #members(own: OwnNode, signal: AbortSignal): Promise<string[]> {
    try {
      const { children, stat } = await this.#zk.children(own.dir, { signal });
      return stat.czxid > own.czxid ? [] : children.toSorted();
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return [];
      throw error;
    }
  }

  async #untilGone(path: string, waiter: Waiter): Promise<void> {
    try {
      await this.#zk.get(path, { watch: waiter.notify, signal: waiter.signal });
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return;
      throw error;
    }
    await waiter.wait();
  }

  /** Waits until a full round is over, and ends it if no party is left to do so. */
  async #roundOver(round: Round, signal?: AbortSignal): Promise<void> {
    using waiter = new Waiter(this.#zk, this.path, signal);
    for (;;) {
      try {
        const { children } = await this.#zk.children(round.members, { watch: waiter.notify, signal: waiter.signal });
        if (children.length === 0) return await this.#close(round, waiter.signal);
        // If the barrier was deleted, a new round may have the same number, and wait for this party.
        if ((await this.#zk.get(round.path, { signal: waiter.signal })).stat.version === 0) return;
      } catch (error) {
        if (ZkError.is(error, 'NoNode')) return;
        throw error;
      }
      await waiter.wait();
    }
  }

  /** Removes the nodes of a finished round and starts the next one. */
  async #close(round: Round, signal: AbortSignal): Promise<void> {
    const close = () => {
      const tx = this.#zk.multi().set(this.path, String(round.number + 1), { version: round.version });
      for (const path of [join(round.path, 'ready'), round.members, parentOf(round.members)]) tx.delete(path);
      return tx.commit({ signal });
    };
    await this.#ignoring(['NotEmpty', 'NoNode', 'BadVersion'], close, signal);
  }

  async #ignoring(
    codes: readonly ('NodeExists' | 'NoNode' | 'BadVersion' | 'NotEmpty')[],
    work: () => Promise<unknown>,
    signal?: AbortSignal,
  ): Promise<void> {
    try {
      await retry(this.#zk, work, signal);
    } catch (error) {
      if (!codes.some((code) => ZkError.is(error, code))) throw error;
    }
  }
}

/**
 * Lets a number of processes begin their work together and finish together.
 * @example
 * const entered = await doubleBarrier(zk, '/jobs/7', { parties: 3 }).enter(); // waits for all three
 * await computeShare();
 * await entered.leave(); // waits for all three
 */
export const doubleBarrier = (zk: Client, path: string, options: DoubleBarrierOptions): DoubleBarrier =>
  new DoubleBarrier(zk, path, options);
