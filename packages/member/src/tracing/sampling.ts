// Selects the requests to trace. All members sample the same writes without coordination, because the choice depends
// only on the zxid, the xid and the leader's timestamp.
//
// A packet with a trace context would stop at an Apache leader.

import type { AppliedWrite, Caller } from '@corral/core';
import { parseTraceparent, traceContext } from '@corral/protocol';
import type { SpanIds } from '@corral/protocol';
import type { Reason } from './finished.ts';

/** A fixed-window rate limiter. */
export class PerSecond {
  max: number;
  #second = NaN;
  #taken = 0;

  constructor(max: number) {
    this.max = max;
  }

  take(ms: number): boolean {
    const second = Math.floor(ms / 1000);
    if (second !== this.#second) [this.#second, this.#taken] = [second, 0];
    return ++this.#taken <= this.max;
  }
}

export interface SamplingOptions {
  /** Fraction of all requests to trace, from 0 to 1. */
  readonly rate: number;
  /** Maximum traces per second for each sampling reason. Reads and writes count separately, except slow ones. */
  readonly perSecond: number;
  /** If true, a client can have a request traced by sending a trace context. */
  readonly trustsClients: boolean;
  /** Called when the rate limit drops a sampled request. */
  readonly skipped: () => void;
}

/** Limit on trace contexts of unfinished requests, per connection. */
const contextsMax = 128;
const markedXids = 2 ** 31 - traceContext.firstXid;

export class Sampler {
  #rate = 0;
  /** Number of read requests to skip before the next one is traced. */
  #gap = 0;
  readonly #options: SamplingOptions;
  /** One rate limit per sampling reason, so that client-requested traces cannot crowd out sampled or slow requests. */
  readonly #reads: Record<'rate' | 'client', PerSecond>;
  readonly #writes: Record<'rate' | 'client', PerSecond>;
  readonly #slow: PerSecond;
  readonly #contexts = new WeakMap<Caller, { readonly xid: number; readonly span: SpanIds }[]>();

  constructor(options: SamplingOptions) {
    const limit = (): PerSecond => new PerSecond(options.perSecond);
    this.setRate(options.rate);
    this.#options = options;
    this.#reads = { rate: limit(), client: limit() };
    this.#writes = { rate: limit(), client: limit() };
    this.#slow = limit();
  }

  /** Changes the maximum number of traces per second. */
  limit(perSecond: number): void {
    for (const one of [...Object.values(this.#reads), ...Object.values(this.#writes), this.#slow]) one.max = perSecond;
  }

  setRate(rate: number): void {
    this.#rate = rate;
    this.#drawGap();
  }

  /** Draws how many reads to skip before the next sample. A geometric draw avoids one random number per read. */
  #drawGap(): void {
    this.#gap = this.#rate === 0 ? Infinity : Math.floor(Math.log1p(-Math.random()) / Math.log1p(-this.#rate));
  }

  /** The fast path for every read: true if it is not traced. Otherwise call `read`. Pings have a negative xid. */
  skipsRead(xid: number): boolean {
    return xid < traceContext.firstXid && (xid < 0 || this.#gap-- > 0);
  }

  read(xid: number): Reason | undefined {
    const isDrawn = this.#gap < 0;
    if (isDrawn) this.#drawGap();
    const reason = this.#reason(xid, isDrawn);
    return reason && this.#within(this.#reads[reason], Date.now(), reason);
  }

  write({ cxid, zxid, time }: AppliedWrite['header']): Reason | undefined {
    const reason = this.#reason(cxid, hashOf(zxid) < this.#rate);
    return reason && this.#within(this.#writes[reason], time, reason);
  }

  slow(now: number): Reason | undefined {
    return this.#within(this.#slow, now, 'slow');
  }

  #reason(xid: number, isDrawn: boolean): 'rate' | 'client' | undefined {
    if (xid >= traceContext.firstXid && this.#options.trustsClients) return 'client';
    return isDrawn ? 'rate' : undefined;
  }

  #within(limit: PerSecond, ms: number, reason: Reason): Reason | undefined {
    if (limit.take(ms)) return reason;
    this.#options.skipped();
    return undefined;
  }

  /** Keeps a client's context until its request finishes. A malformed one is ignored, as the W3C standard asks. */
  keepContext(caller: Caller, xid: number, traceparent: string): void {
    const kept = this.#contexts.get(caller) ?? [];
    const span = xid >= traceContext.firstXid && kept.length < contextsMax ? parseTraceparent(traceparent) : undefined;
    if (span === undefined) return;
    kept.push({ xid, span });
    this.#contexts.set(caller, kept);
  }

  /** Removes and returns a finished request's trace context. Older ones are dropped: their requests were refused. */
  takeContext(caller: Caller | undefined, xid: number): SpanIds | undefined {
    const kept = xid >= traceContext.firstXid && caller !== undefined ? this.#contexts.get(caller) : undefined;
    while (kept !== undefined && kept.length > 0 && (xid - kept[0].xid + markedXids) % markedXids < markedXids / 2) {
      const oldest = kept.shift()!;
      if (oldest.xid === xid) return oldest.span;
    }
    return undefined;
  }
}

/** Hashes the zxid to [0, 1), so that sampling does not correlate with periodic workloads. */
function hashOf(zxid: number): number {
  let bits = Math.imul(zxid >>> 0, 0x9e3779b1) ^ (zxid / 2 ** 32);
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32;
}
