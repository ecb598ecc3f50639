// Group commit. Records accumulate while the disk is busy and are written as one batch, with at most one append in
// flight. Transactions are opaque bytes with a zxid here.

import { zxidZero } from '@corral/protocol';
import type { JuteWriter, Zxid } from '@corral/protocol';
import type { DiskOp } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';
import type { Probe } from '../contract/probe.ts';
import { LogSegments } from './log-segments.ts';

/** The host functions that group commit needs. */
export interface LogHost {
  readonly probe?: Probe | undefined;
  append(op: DiskOp, firstZxid: Zxid, bytes: Uint8Array, count: number): void;
  requestTurn(): void;
}

export class LogBatches {
  readonly #host: LogHost;
  readonly #accepted: (zxid: Zxid) => void;
  readonly #nextOp: () => DiskOp;
  readonly #unneeded: () => Zxid;
  readonly #segments: LogSegments;
  #batchFirst = zxidZero;
  #batchLast = zxidZero;
  /** Number of records in the open batch, and in the append in flight. */
  #gathered = 0;
  #appending = 0;
  /** Last zxid of the append in flight. */
  #appendingLast = zxidZero;
  #op: DiskOp = 0;
  #isAppending = false;
  #turnRequested = false;
  /** Disk operation number of the last completed log append. Never decreases. */
  durable: DiskOp = 0;
  /** Log bytes handed to the disk so far. */
  bytesAppended = 0;

  /**
   * `accepted` is called when the log is durable up to a zxid. `unneeded` returns the zxid up to which the records'
   * buffers may be reused.
   */
  constructor(host: LogHost, nextOp: () => DiskOp, accepted: (zxid: Zxid) => void, unneeded: () => Zxid) {
    this.#unneeded = unneeded;
    this.#segments = new LogSegments(host.probe?.recycled);
    this.#host = host;
    this.#nextOp = nextOp;
    this.#accepted = accepted;
  }

  /** Returns the open batch, to which the caller must append the record of `zxid` at once. Zxids must increase. */
  log(zxid: Zxid): JuteWriter {
    if (this.#gathered++ === 0) this.#batchFirst = zxid;
    else invariant(zxid > this.#batchLast, 'zxids in a log batch increase', { zxid, last: this.#batchLast });
    this.#batchLast = zxid;
    if (!this.#isAppending) this.#requestTurn();
    this.#segments.begin(zxid);
    return this.#segments.out;
  }

  #requestTurn(): void {
    if (this.#turnRequested) return;
    this.#turnRequested = true;
    this.#host.requestTurn();
  }

  /** Submits the open batch at the end of an event loop turn, unless an append is in flight. */
  turn(): void {
    this.#turnRequested = false;
    if (!this.#isAppending && this.#gathered > 0) this.#append();
  }

  /** Completes the append in flight. Ignores any other operation. */
  appended(op: DiskOp): void {
    if (!this.#isAppending || op !== this.#op) return;
    this.#isAppending = false;
    invariant(op > this.durable, 'appends complete in order');
    this.durable = op;
    this.#segments.release(this.#unneeded());
    const accepted = this.#appendingLast;
    // Append the next batch now if it has at least half as many records as the one just written. Otherwise wait: the
    // replies about to be sent will bring more requests, and one larger append costs less than two.
    if (this.#gathered * 2 >= this.#appending && this.#gathered > 0) this.#append();
    this.#accepted(accepted);
    if (!this.#isAppending && this.#gathered > 0) this.#requestTurn();
  }

  /** True when nothing waits for the disk. */
  get idle(): boolean {
    return !this.#isAppending && this.#gathered === 0;
  }

  tick(): void {
    if (!this.idle) return;
    this.#segments.release(this.#unneeded());
    this.#segments.shrink();
  }

  #append(): void {
    invariant(!this.#isAppending && this.#gathered > 0, 'one batch is written at a time, and never an empty one');
    this.#isAppending = true;
    this.#op = this.#nextOp();
    this.#appendingLast = this.#batchLast;
    this.#appending = this.#gathered;
    this.#gathered = 0;
    const bytes = this.#segments.seal();
    this.bytesAppended += bytes.length;
    this.#host.append(this.#op, this.#batchFirst, bytes, this.#appending);
  }
}
