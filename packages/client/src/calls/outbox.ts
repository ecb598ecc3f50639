// Calls that wait for a connection and calls that wait for an answer, in order. This file alone decides their fate when
// the connection breaks or the session ends.

import { traceContext } from '@corral/protocol';
import { makeError } from '../lib/errors.ts';
import type { ZkError } from '../lib/errors.ts';
import { Fifo } from '../lib/fifo.ts';
import { setXid } from './call.ts';
import type { Call } from './call.ts';

export interface Rejection {
  readonly call: Call;
  readonly error: ZkError;
}

/** The xids above are for traced calls. */
const xidMax = traceContext.firstXid - 1;
const tracedXids = 2 ** 31 - traceContext.firstXid;

export class Outbox {
  readonly #waiting = new Fifo<Call>();
  readonly #inFlight = new Fifo<Call>();
  #waitingBytes = 0;
  #xid = 0;

  /** Calls that have not left. */
  get waiting(): number {
    return this.#waiting.size;
  }
  get waitingBytes(): number {
    return this.#waitingBytes;
  }
  get inFlight(): number {
    return this.#inFlight.size;
  }

  push(call: Call): void {
    this.#waiting.push(call);
    this.#waitingBytes += call.frame.length;
  }

  /** Forgets the waiting calls whose callers gave up. */
  prune(): void {
    this.#wait(this.#waiting.drain().filter((call) => !call.settled));
  }

  /** Gives the next waiting call its xid and moves it to the ones in flight. `marksTraced`: see `traceContext`. */
  takeNext(now: number, marksTraced = false): Call | undefined {
    for (let call = this.#waiting.shift(); call !== undefined; call = this.#waiting.shift()) {
      this.#waitingBytes -= call.frame.length;
      if (call.settled) continue;
      this.#xid = this.#xid === xidMax ? 1 : this.#xid + 1;
      const isMarked = marksTraced && call.traceparent !== undefined;
      call.xid = isMarked ? traceContext.firstXid + (this.#xid % tracedXids) : this.#xid;
      call.sentAt = now;
      setXid(call.frame, call.xid);
      this.#inFlight.push(call);
      return call;
    }
    return undefined;
  }

  /** The call that this xid answers; undefined when it is not the one whose turn it is. */
  answered(xid: number): Call | undefined {
    return this.#inFlight.peek()?.xid === xid ? this.#inFlight.shift() : undefined;
  }

  /** The calls in flight that have the same operation as the one with this xid, which is among them. */
  withOperationOf(xid: number): Call[] {
    const calls = this.#inFlight.drain();
    this.#inFlight.replace(calls);
    const op = calls.find((call) => call.xid === xid)?.op;
    return calls.filter((call) => call.op === op);
  }

  /** The link broke: writes that had left fail with an open outcome, reads queue up again in front. */
  linkBroke(cause: unknown): Rejection[] {
    const rejections: Rejection[] = [];
    const again: Call[] = [];
    for (const call of this.#inFlight.drain()) {
      if (call.settled) continue;
      if (call.repeatable) again.push(call);
      else rejections.push({ call, error: loss(call, cause) });
    }
    this.#wait([...again, ...this.#waiting.drain()]);
    return rejections;
  }

  /** The session is over: calls pinned to it that wait for a connection fail, and for certain. */
  sessionEnded(generation: number): Rejection[] {
    const kept: Call[] = [];
    const rejections: Rejection[] = [];
    for (const call of this.#waiting.drain()) {
      if (call.generation !== generation) kept.push(call);
      else rejections.push({ call, error: makeError('SessionExpired', { op: call.op, path: call.path }) });
    }
    this.#wait(kept);
    return rejections;
  }

  /** Everything that has not left fails with the error made for it. */
  clearWaiting(errorOf: (call: Call) => ZkError): Rejection[] {
    this.#waitingBytes = 0;
    return this.#waiting.drain().map((call) => ({ call, error: errorOf(call) }));
  }

  #wait(calls: readonly Call[]): void {
    this.#waiting.replace(calls);
    this.#waitingBytes = calls.reduce((sum, { frame }) => sum + frame.length, 0);
  }

  clearInFlight(cause: unknown): Rejection[] {
    return this.#inFlight.drain().map((call) => ({ call, error: loss(call, cause) }));
  }
}

const loss = (call: Call, cause: unknown): ZkError =>
  makeError('ConnectionLoss', { op: call.op, path: call.path, ambiguous: !call.repeatable, cause });
