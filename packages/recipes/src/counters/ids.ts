// Unique numbers, taken from a counter in blocks with one write each.

import { kinds } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { addToDrain } from '../kernel/client-internals.ts';
import { aclChecks, checkRecipe, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { warn } from '../kernel/report.ts';
import { abortable } from '../kernel/waiter.ts';
import { Counter } from './counter.ts';

/** Options of `ids`. */
export interface IdOptions extends AclOption {
  /**
   * Numbers to reserve with one write. When the process ends, the unused ones are lost.
   * @default 100
   */
  readonly block?: number | undefined;
  /**
   * First number of a new sequence.
   * @default 1n
   */
  readonly first?: bigint | undefined;
}

const defaultBlock = 100;
/** Corral's restores find it among the counter's latest writes, and then do not lower the counter. */
const label = 'ids-';

const known: Checks<IdOptions> = { ...aclChecks, block: kinds.count, first: kinds.bigint };

/** A generator of unique ids, see `ids`. */
export class Ids {
  readonly #zk: Client;
  readonly #counter: Counter;
  readonly #block: bigint;
  #next = 0n;
  /** The end of the last block; null before the first. */
  #end: bigint | null = null;
  #fetching: Promise<void> | null = null;

  /** @internal */
  constructor(zk: Client, path: string, options: IdOptions = {}) {
    checkRecipe('ids', { zk, path, options }, known);
    const { block = defaultBlock, first = 1n, acl } = options;
    this.#zk = zk;
    this.#counter = new Counter(zk, path, { initial: first, acl }, label);
    this.#block = BigInt(block);
  }

  /** Returns a number that no other call returns. Numbers of one generator increase; those of several are not in order. */
  async next(options: CallSignal = {}): Promise<bigint> {
    const signal = signalOf('next', options);
    signal?.throwIfAborted();
    return await addToDrain(this.#zk, 'anything', this.#take(signal));
  }

  async #take(signal: AbortSignal | undefined): Promise<bigint> {
    while (this.#end === null || this.#next === this.#end) {
      // Concurrent calls share one request for the next block of ids, so an abort cancels only this caller's wait.
      this.#fetching ??= this.#fetch().finally(() => (this.#fetching = null));
      await abortable(this.#fetching, signal);
    }
    return this.#next++;
  }

  async #fetch(): Promise<void> {
    const end = this.#end;
    const hasGoneBack = (value: bigint): boolean => end !== null && value < end;
    const { before, after } = await this.#counter.update((value) => (hasGoneBack(value) ? end! : value) + this.#block);
    if (hasGoneBack(before)) {
      const cause = `its counter was deleted or restored, and went back from at least ${end} to ${before}`;
      warn(`${this.#counter.path} may repeat ids of other generators`, cause);
    }
    this.#next = after - this.#block;
    this.#end = after;
  }
}

/**
 * Generates ids that are unique across all processes.
 * @example
 * const orderIds = ids(zk, '/orders/ids'); // keep it: each generator reserves its own block
 * const id = await orderIds.next();
 */
export const ids = (zk: Client, path: string, options: IdOptions = {}): Ids => new Ids(zk, path, options);
