// The end of the log as memory knows it: the latest transactions as bytes with a zxid, decided or not. Learners that are
// a little behind are served from here, and a proposal waits here until it is decided. Transactions before `base` are only on
// disk and in the tree.

import { counterOf, epochOf, zxidOf, zxidZero } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Entry } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';

export interface HistoryLimits {
  /** Decided transactions that are kept at least. */
  readonly entries: number;
  /** Decided transactions beyond this many bytes go even so. */
  readonly bytes: number;
}

/** Zxids are dense inside an epoch, and an epoch starts at 1. */
export function follows(zxid: Zxid, last: Zxid): boolean {
  return epochOf(zxid) === epochOf(last) ? zxid === last + 1 : epochOf(zxid) > epochOf(last) && counterOf(zxid) === 1;
}

/** Whether this zxid is the place where an epoch begins, which no transaction has. */
export const isEpochStart = (zxid: Zxid): boolean => counterOf(zxid) === 0;

const compactAt = 1024;
const restMsMin = 1000;
const restMsMax = 30_000;
/** A server that needed no replacement for so long waits the shortest time again. */
const restForgottenMs = 10 * 60_000;

/** Whether the next leader is asked for a snapshot. Any leader is: two may take turns at sending the same transaction. */
export class Replacement {
  /** `stuck`: this history could not be continued. `wrong`: the state itself may be wrong, and is not served. */
  cause: 'stuck' | 'wrong' | undefined;
  /**
   * A cut that cannot be made, and the epoch whose leader wanted it. The request holds for this epoch alone, which is
   * promised already: in the next one the leader may need this server to count.
   */
  uncut: { readonly at: Zxid; readonly epoch: number } | undefined;
  #restMs = 0;
  #since = -Infinity;

  /** This server serves again, so it has passed the transaction that it could not take. */
  established(): void {
    if (this.cause === 'stuck') this.cause = undefined;
  }

  /** Asks for it; returns the milliseconds to wait before, so that this server neither spins nor floods its leader. */
  ask(now: number): number {
    if (now - this.#since > restForgottenMs) this.#restMs = 0;
    this.#since = now;
    this.cause ??= 'stuck';
    return (this.#restMs = Math.min(restMsMax, Math.max(restMsMin, this.#restMs * 2)));
  }
}

export class History {
  readonly #limits: HistoryLimits;
  #entries: Entry[] = [];
  #first = 0;
  #bytes = 0;
  /** Zxid right before the first entry that is kept. */
  base: Zxid;
  /** Last transaction that was logged or is on its way to the log. */
  last: Zxid;
  #committed: Zxid = zxidZero;
  #committedTxn: Zxid = zxidZero;

  constructor(limits: HistoryLimits, base: Zxid = zxidZero) {
    this.#limits = limits;
    this.base = this.last = base;
  }

  get length(): number {
    return this.#entries.length - this.#first;
  }

  /** Entry number `index`, counted from the oldest that is kept. */
  at(index: number): Entry | undefined {
    return index < 0 ? undefined : this.#entries[this.#first + index];
  }

  /** Last transaction known to be decided; what is decided stays so, whatever is loaded instead. */
  get committed(): Zxid {
    return this.#committed;
  }

  /**
   * No leader's history may end before this. It is `committed`, unless that is the start of an epoch: Apache's leaders give
   * this name to a snapshot until they decide something, and other servers know the same state by its last transaction.
   */
  get committedTxn(): Zxid {
    return this.#committedTxn;
  }

  /** Everything up to `zxid` is decided. */
  decide(zxid: Zxid): void {
    const { last } = this;
    const isKept = zxid >= this.#committed && zxid <= last;
    invariant(isKept, 'what is decided stays so, and is in the history', { zxid, committed: this.#committed, last });
    this.#committed = zxid;
    if (!isEpochStart(zxid)) this.#committedTxn = zxid;
  }

  append(entry: Entry): void {
    const { zxid } = entry;
    invariant(follows(zxid, this.last), 'a history has no holes', { zxid, last: this.last });
    this.#entries.push(entry);
    this.#bytes += entry.payload.length;
    this.last = zxid;
  }

  /** Index of the first entry behind `zxid`; `length` when there is none. */
  indexAfter(zxid: Zxid): number {
    let low = 0;
    let high = this.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#entries[this.#first + middle].zxid <= zxid) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The last place of this history up to `zxid`, which may lie beyond its end or in the gap between two epochs. */
  floor(zxid: Zxid): Zxid {
    if (zxid >= this.last) return this.last;
    if (zxid <= this.base || (epochOf(zxid) === epochOf(this.last) && !isEpochStart(zxid))) return zxid;
    return this.at(this.indexAfter(zxid) - 1)?.zxid ?? this.base;
  }

  /** Whether a history that ends at `zxid` is a beginning of this one and the rest of it is kept here. */
  continues(zxid: Zxid): boolean {
    if (zxid === this.base) return true;
    const index = this.indexAfter(zxid) - 1;
    return this.at(index)?.zxid === zxid;
  }

  /** Forgets everything behind `zxid`. */
  cut(zxid: Zxid): void {
    invariant(zxid >= this.#committed, 'what is decided is not cut off', { zxid, committed: this.#committed });
    const kept = this.indexAfter(zxid);
    for (let i = kept; i < this.length; i++) this.#bytes -= this.at(i)!.payload.length;
    this.#entries.length = this.#first + kept;
    this.last = this.at(kept - 1)?.zxid ?? this.base;
    invariant(this.length > 0 || this.#bytes === 0, 'an empty history has no bytes');
  }

  /** Starts anew behind a snapshot. */
  reset(base: Zxid): void {
    this.#entries = [];
    this.#first = 0;
    this.#bytes = 0;
    if (base < this.#committed) this.#committed = this.#committedTxn;
    this.base = this.last = base;
  }

  /** Forgets old decided entries beyond the limits, but nothing behind `needed`. */
  trim(needed: Zxid): void {
    const { entries, bytes } = this.#limits;
    for (let oldest = this.at(0); oldest !== undefined; oldest = this.at(0)) {
      if (this.length <= entries && this.#bytes <= bytes) break;
      if (oldest.zxid > needed || oldest.zxid > this.committed) break;
      this.base = oldest.zxid;
      this.#bytes -= oldest.payload.length;
      this.#first++;
      invariant(this.#bytes >= 0, 'a history counts the bytes of its entries');
    }
    if (this.#first < compactAt || this.#first * 2 < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#first);
    this.#first = 0;
  }
}

/** The zxid that announces an epoch. */
export const epochStart = (epoch: number): Zxid => zxidOf(epoch, 0);
