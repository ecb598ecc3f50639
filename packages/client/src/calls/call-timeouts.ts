// Giving up calls: their time is over, or their caller has changed his mind.
//
// A timer for each call would cost a tenth of the call. Most calls have the same timeout, so they are due in the order in
// which they were made: they stand in one line, and the connection's alarm rings for the first. Only a call that is due before
// the last one in the line gets a timer of its own.

import { onAbort } from '../lib/abort.ts';
import type { Clock } from '../lib/clock.ts';
import { makeError } from '../lib/errors.ts';
import type { Call, Cancellation } from './call.ts';

interface Limits {
  readonly signal?: AbortSignal | undefined;
  /** In milliseconds. */
  readonly timeout?: number | undefined;
}

interface Deadline {
  readonly at: number;
  readonly timeout: number;
}

export class CallLimits {
  readonly #clock: Clock;
  readonly #cancel: (cancellation: Cancellation) => void;
  readonly #line = new Map<Call, Deadline>();
  #firstAt = Infinity;
  #lastAt = -Infinity;

  constructor(clock: Clock, cancel: (cancellation: Cancellation) => void) {
    this.#clock = clock;
    this.#cancel = cancel;
  }

  /** When to call `expire`. No call in the line is due earlier; the one that was due then may have been answered. */
  get dueAt(): number {
    return this.#line.size === 0 ? Infinity : this.#firstAt;
  }

  /** Cancels the call when it comes to a limit before `clear`. */
  set(call: Call, { signal, timeout = Infinity }: Limits, process: 'held' | 'released'): void {
    if (signal !== undefined) call.forgetSignal = onAbort(signal, () => this.#aborted(call, signal.reason));
    if (timeout === Infinity) return;
    const at = this.#clock.now() + timeout;
    if (this.#line.size === 0) this.#firstAt = at;
    else if (at < this.#lastAt) return this.#startTimer(call, timeout, timeout, process);
    this.#lastAt = at;
    this.#line.set(call, { at, timeout });
  }

  /** The call has its outcome. */
  clear(call: Call): void {
    this.#line.delete(call);
    call.cancelTimer?.();
    call.forgetSignal?.();
  }

  /** Cancels the calls in the line that were due by then. */
  expire(until: number): void {
    for (const [call, { at, timeout }] of this.#line) {
      this.#firstAt = at;
      if (at > until) return;
      this.#line.delete(call);
      this.#timedOut(call, timeout);
    }
  }

  /** The alarm no longer keeps the process alive; the calls that were made while it did still do. */
  holdProcess(): void {
    const now = this.#clock.now();
    for (const [call, { at, timeout }] of this.#line) this.#startTimer(call, at - now, timeout, 'held');
    this.#line.clear();
  }

  #startTimer(call: Call, left: number, timeout: number, process: 'held' | 'released'): void {
    call.cancelTimer = this.#clock.after(left, () => this.#timedOut(call, timeout), process);
  }

  #timedOut(call: Call, timeout: number): void {
    const details = { op: call.op, path: call.path, message: `no server answered within ${Math.round(timeout)} ms` };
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
