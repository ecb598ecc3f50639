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

interface Batch {
  readonly first: Zxid;
  readonly last: Zxid;
  readonly count: number;
  readonly bytes: Uint8Array;
}

export class LogBatches {
  readonly #host: LogHost;
  readonly #accepted: (zxid: Zxid) => void;
  readonly #nextOp: () => DiskOp;
  readonly #unneeded: () => Zxid;
  readonly #segments: LogSegments;
  readonly #batchBytesMax: number;
  /** Batches that are closed but not durable, oldest first. While `#isAppending`, the first is in flight. */
  readonly #closed: Batch[] = [];
  #closedBytes = 0;
  #batchFirst = zxidZero;
  #batchLast = zxidZero;
  /** Number of records in the open batch. */
  #gathered = 0;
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
  constructor(
    host: LogHost,
    nextOp: () => DiskOp,
    accepted: (zxid: Zxid) => void,
    unneeded: () => Zxid,
    batchBytesMax = Infinity,
    segmentBytes?: number,
  ) {
    this.#batchBytesMax = batchBytesMax;
    this.#unneeded = unneeded;
    this.#segments = new LogSegments(host.probe?.recycled, segmentBytes);
    this.#host = host;
    this.#nextOp = nextOp;
    this.#accepted = accepted;
  }

  /** Returns the open batch, to which the caller must append the record of `zxid` at once. Zxids must increase. */
  log(zxid: Zxid): JuteWriter {
    if (this.#segments.out.length > this.#batchBytesMax) this.#close();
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
    if (!this.#isAppending && !this.idle) this.#append();
  }

  /** Completes the append in flight. Ignores any other operation. */
  appended(op: DiskOp): void {
    if (!this.#isAppending || op !== this.#op) return;
    this.#isAppending = false;
    invariant(op > this.durable, 'appends complete in order');
    this.durable = op;
    const { last: accepted, count, bytes } = this.#closed.shift()!;
    this.#closedBytes -= bytes.length;
    this.#segments.release(this.#unneeded(), this.#closed.length);
    // Append the next batch now if it has at least half as many records as the one just written. Otherwise wait: the
    // replies about to be sent will bring more requests, and one larger append costs less than two.
    if (this.#closed.length > 0 || this.#gathered * 2 >= count) this.#append();
    this.#accepted(accepted);
    if (!this.#isAppending && this.#gathered > 0) this.#requestTurn();
  }

  /** True when nothing waits for the disk. */
  get idle(): boolean {
    return this.#closed.length === 0 && this.#gathered === 0;
  }

  /** The first zxid that is not durable yet; Infinity if there is none. */
  get firstPending(): number {
    return this.#closed.at(0)?.first ?? (this.#gathered > 0 ? this.#batchFirst : Infinity);
  }

  /** Bytes of records that are not durable yet. */
  get pendingBytes(): number {
    return this.#closedBytes + this.#segments.out.length;
  }

  tick(): void {
    if (!this.idle) return;
    this.#segments.release(this.#unneeded());
    this.#segments.shrink();
  }

  #close(): void {
    const bytes = this.#segments.seal();
    this.#closed.push({ first: this.#batchFirst, last: this.#batchLast, count: this.#gathered, bytes });
    this.#closedBytes += bytes.length;
    this.#gathered = 0;
  }

  #append(): void {
    invariant(!this.#isAppending && !this.idle, 'one batch is written at a time, and never an empty one');
    if (this.#closed.length === 0) this.#close();
    const { first, bytes, count } = this.#closed[0];
    this.#isAppending = true;
    this.#op = this.#nextOp();
    this.bytesAppended += bytes.length;
    this.#host.append(this.#op, first, bytes, count);
  }
}
