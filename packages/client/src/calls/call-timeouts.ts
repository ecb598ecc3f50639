// Call timeouts and cancellation.
//
// A timer per call would add a tenth to its cost. Most calls have the same timeout, so their deadlines form a FIFO
// queue, and the connection's timer fires for the first. Only a call that is due before the last queued one gets its
// own timer.

import { onAbort } from '../lib/abort.ts';
import type { Clock } from '../lib/clock.ts';
import { makeError } from '../lib/errors.ts';
import { Chain } from '../lib/chain.ts';
import type { Call, Cancellation, Deadline } from './call.ts';

interface Limits {
  readonly signal?: AbortSignal | undefined;
  /** Timeout of the call in milliseconds. */
  readonly timeout?: number | undefined;
  /** The caller's timeout, for the error message, if `timeout` is only what is left of it. */
  readonly totalTimeout?: number | undefined;
}

interface Session {
  /** Why the client cannot connect, if the cause is known. */
  readonly obstacle: string | undefined;
}

export class CallTimeouts {
  readonly #clock: Clock;
  readonly #cancel: (cancellation: Cancellation) => void;
  readonly #session: Session;
  readonly #queue = new Chain<Deadline>();

  constructor(clock: Clock, session: Session, cancel: (cancellation: Cancellation) => void) {
    this.#clock = clock;
    this.#cancel = cancel;
    this.#session = session;
  }

  /** Time at which to call `expire`. */
  get dueAt(): number {
    return this.#queue.first?.at ?? Infinity;
  }

  /** Cancels the call when its timeout expires or its signal aborts, unless `clear` is called first. */
  set(call: Call, { signal, timeout = Infinity, totalTimeout = timeout }: Limits, process: 'held' | 'released'): void {
    if (signal !== undefined) call.forgetSignal = onAbort(signal, () => this.#aborted(call, signal.reason));
    if (timeout === Infinity) return;
    const at = this.#clock.now() + timeout;
    if (at < (this.#queue.last?.at ?? at)) return this.#startTimer(call, timeout, totalTimeout, process);
    call.deadline = { call, at, timeout: totalTimeout, previous: null, next: null };
    this.#queue.push(call.deadline);
  }

  /** Removes the timeout and the abort listener of a completed call. */
  clear(call: Call): void {
    this.#dequeue(call);
    call.cancelTimer?.();
    call.forgetSignal?.();
  }

  /** Times out the queued calls whose deadline is at or before `until`. */
  expire(until: number): void {
    for (let first = this.#queue.first; first !== null && first.at <= until; first = this.#queue.first) {
      this.#dequeue(first.call);
      this.#timedOut(first.call, first.timeout);
    }
  }

  /** For `unref`: gives each pending call its own timer, so that these calls still keep the process alive. */
  holdProcess(): void {
    const now = this.#clock.now();
    for (let first = this.#queue.first; first !== null; first = this.#queue.first) {
      this.#dequeue(first.call);
      this.#startTimer(first.call, first.at - now, first.timeout, 'held');
    }
  }

  #dequeue(call: Call): void {
    if (call.deadline !== null) this.#queue.remove(call.deadline);
    call.deadline = null;
  }

  #startTimer(call: Call, left: number, timeout: number, process: 'held' | 'released'): void {
    call.cancelTimer = this.#clock.after(left, () => this.#timedOut(call, timeout), process);
  }

  #timedOut(call: Call, timeout: number): void {
    const waited = `no server answered within ${Math.round(timeout)} ms`;
    const { obstacle } = this.#session;
    const details = {
      op: call.op,
      path: call.path,
      message: obstacle === undefined ? waited : `${waited}: ${obstacle}`,
    };
    const plain = makeError('OperationTimeout', details);
    this.#cancel({ call, plain, ambiguous: makeError('OperationTimeout', { ...details, ambiguous: true }) });
  }

  #aborted(call: Call, reason: unknown): void {
    const { op, path } = call;
    this.#cancel({
      call,
      plain: reason,
      ambiguous: makeError('Aborted', { op, path, ambiguous: true, cause: reason }),
    });
  }
}
