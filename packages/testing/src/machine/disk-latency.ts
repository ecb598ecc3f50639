// How long the disk of a server in memory takes. Its cache is as quick as memory is; what is to be durable waits for a turn of
// the event loop or, on a slow disk, longer.

import type { Schedule } from '@corral/core';
import type { Time } from '../time/time.ts';

export class DiskPace {
  readonly #time: Time;
  /** Changes that have not happened, in the order in which they were asked for. */
  #waiting: (() => void)[] = [];
  /** How long each takes; Infinity: it waits. */
  #delayMs = 0;
  /** Before a server serves and while it stops nobody else is there to wait for. */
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

  /** Makes everything take so long. */
  slowDown(delayMs: number): void {
    const wasStuck = this.#delayMs === Infinity;
    this.#delayMs = delayMs;
    if (wasStuck) for (const change of this.#waiting) this.#await(change);
  }

  /** A server is there: from now on changes take time. */
  begin(): void {
    this.#isAtOnce = false;
  }

  /** The process ends. `finish`: what it has begun is done first. */
  end(how: 'finish' | 'drop'): void {
    this.#isAtOnce = true;
    const waiting = this.#waiting;
    this.#waiting = [];
    if (how === 'finish') for (const change of waiting) change();
  }
}
