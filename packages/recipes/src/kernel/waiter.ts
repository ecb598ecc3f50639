// Waiting and notification. A Waiter merges watch events, new sessions and timers into one wake-up, like a condition
// variable. Recipes read the state again after each wake-up, and never rely on an event's content.

import { onAbort } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { closedError } from './errors.ts';

/** Abort reason for watches that are no longer needed. Shared, because creating an Error costs more than a request. */
export const watchesCanceled = new Error('the watch is no longer needed');

export class Waiter implements Disposable {
  /** Cancels reads and watches when the caller aborts, the client closes, or the waiter is disposed. */
  readonly signal: AbortSignal;
  /** Wakes `wait`. Pass it to reads as their watch. */
  readonly notify = (): void => {
    this.#isNotified = true;
    this.#wake?.();
  };
  readonly #zk: Client;
  readonly #controller = new AbortController();
  readonly #stops: (() => void)[] = [];
  readonly #timers = new Set<() => void>();
  #isNotified = false;
  #wake: (() => void) | null = null;

  constructor(zk: Client, path: string, caller?: AbortSignal) {
    caller?.throwIfAborted();
    if (zk.closing.aborted) throw closedError(path);
    this.#zk = zk;
    this.signal = this.#controller.signal;
    this.#stops.push(
      onAbort(caller, () => this.#abort(caller?.reason)),
      zk.on('session', this.notify),
      onAbort(zk.closing, () => this.#abort(closedError(path))),
    );
  }

  /** Notifies after `ms` milliseconds. Returns a function that cancels the timer. */
  notifyAfter(ms: number, process?: 'released'): () => void {
    const clear = this.#zk.clock.after(ms, this.notify, process);
    const cancel = (): void => {
      this.#timers.delete(cancel);
      clear();
    };
    this.#timers.add(cancel);
    return cancel;
  }

  /** Call it before reading the state: that read covers all earlier notifications. */
  clear(): void {
    this.#isNotified = false;
  }

  /** Resolves once `notify` has been called since the last wait. Rejects if the caller aborts or the client closes. */
  async wait(): Promise<void> {
    this.signal.throwIfAborted();
    if (!this.#isNotified) await new Promise<void>((resolve) => (this.#wake = resolve));
    this.signal.throwIfAborted();
    this.#isNotified = false;
  }

  [Symbol.dispose](): void {
    for (const stop of this.#stops.splice(0)) stop();
    for (const cancel of this.#timers) cancel();
    this.#abort(watchesCanceled);
  }

  #abort(reason: unknown): void {
    this.#wake?.();
    this.#controller.abort(reason);
  }
}

/** A controller that also aborts with its sources, until it is disposed. `AbortSignal.any` leaks on a lasting source. */
export function linkedTo(...sources: readonly (AbortSignal | undefined)[]): AbortController & Disposable {
  const controller = new AbortController();
  for (const source of sources) if (source?.aborted === true) controller.abort(source.reason);
  const stops = sources.map((source) => onAbort(source, () => controller.abort(source?.reason)));
  return Object.assign(controller, { [Symbol.dispose]: (): void => stops.forEach((stop) => stop()) });
}

/** Sleeps for `ms` milliseconds; rejects when the signal aborts or the client is closed. */
export async function pause(zk: Client, ms: number, signal?: AbortSignal, process?: 'released'): Promise<void> {
  using waiter = new Waiter(zk, '/', signal);
  const until = zk.clock.now() + ms;
  waiter.notifyAfter(ms, process);
  while (zk.clock.now() < until) await waiter.wait();
}

/** Waits for the promise, but rejects with the signal's reason if it aborts first. */
export async function abortable<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> {
  if (signal === undefined) return await promise;
  // Prevents an unhandled rejection after the abort.
  promise.catch(() => undefined);
  signal.throwIfAborted();
  let stop: () => void = () => undefined;
  const aborted = new Promise<never>((_, reject) => {
    stop = onAbort(signal, () => reject(signal.reason));
  });
  try {
    return await Promise.race([promise, aborted]);
  } finally {
    stop();
  }
}

// A Notifier wakes the loops of `changes()`. Each loop reads the state itself, so nothing is buffered: a slow loop
// skips intermediate states but always sees the latest.

export class Notifier {
  readonly #listeners = new Set<() => void>();
  #hasNotified = false;
  /** Null until `finish` is called. Then it holds the failure, or a null error after a normal close. */
  #end: { readonly error: Error | null } | null = null;

  /** The error that `finish` was given. */
  get failure(): Error | null {
    return this.#end?.error ?? null;
  }

  /** True if a caller still waits for the first state, and would receive the error of `finish` instead. */
  get isStarting(): boolean {
    return !this.#hasNotified && this.#listeners.size > 0;
  }

  notify(): void {
    this.#hasNotified = true;
    for (const listener of [...this.#listeners]) listener();
  }

  /** Ends all `for await` loops that wait on this notifier. They throw `error` if there is one. */
  finish(error: Error | null = null): void {
    this.#end ??= { error };
    this.notify();
  }

  /** Yields the results of `poll`, now and after every notification. */
  async *each<T>(zk: Client, path: string, signal: AbortSignal | undefined, poll: () => T[]): AsyncGenerator<T, void> {
    using waiter = new Waiter(zk, path, signal);
    // The last state must not pass for the current one.
    if (this.failure !== null) throw this.failure;
    this.#listeners.add(waiter.notify);
    try {
      for (;;) {
        for (const value of poll()) {
          signal?.throwIfAborted();
          yield value;
        }
        if (this.#end !== null) {
          if (this.#end.error !== null) throw this.#end.error;
          return;
        }
        await waiter.wait();
      }
    } finally {
      this.#listeners.delete(waiter.notify);
    }
  }
}
