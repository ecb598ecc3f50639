// Simulated disk latency. Cached writes complete at once; durable ones take a turn of the event loop, or a set delay.

import type { Schedule } from '@corral/core';
import type { Time } from '../time/time.ts';

export class DiskLatency {
  readonly #time: Time;
  /** Pending disk operations, in request order. */
  #waiting: (() => void)[] = [];
  /** Latency of each operation; Infinity stalls the disk. */
  #delayMs = 0;
  /** True during startup and shutdown, when operations complete synchronously. */
  #isAtOnce = true;

  constructor(time: Time) {
    this.#time = time;
  }

  readonly schedule: Schedule = (change, effort) => {
    if (this.#isAtOnce || effort === 'cache') return change();
    this.#waiting.push(change);
    this.#await(change);
  };

  #await(change: () => void): void {
    const make = (): void => {
      const at = this.#waiting.indexOf(change);
      if (at < 0) return;
      this.#waiting.splice(at, 1);
      change();
    };
    if (this.#delayMs === 0) this.#time.turns.post(make);
    else if (this.#delayMs < Infinity) this.#time.later(this.#delayMs, make);
  }

  /** Sets the latency, and resumes stalled operations. */
  slowDown(delayMs: number): void {
    const wasStuck = this.#delayMs === Infinity;
    this.#delayMs = delayMs;
    if (wasStuck) for (const change of this.#waiting) this.#await(change);
  }

  /** Ends the server's startup phase: durable disk operations complete asynchronously from now on. */
  begin(): void {
    this.#isAtOnce = false;
  }

  /** On shutdown, `finish` completes the pending operations and `drop` discards them. */
  end(how: 'finish' | 'drop'): void {
    this.#isAtOnce = true;
    const waiting = this.#waiting;
    this.#waiting = [];
    if (how === 'finish') for (const change of waiting) change();
  }
}
