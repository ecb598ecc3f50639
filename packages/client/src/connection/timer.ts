// The one timer of a connection: it rings when the session machine wants to be woken.

import type { Clock } from '../lib/clock.ts';

export class Alarm {
  readonly #clock: Clock;
  readonly #ring: () => void;
  #cancel: () => void = () => undefined;
  #at = Infinity;

  /** `ring` may come a little early; it sets the alarm again then. */
  constructor(clock: Clock, ring: () => void) {
    this.#clock = clock;
    this.#ring = ring;
  }

  /** Rings at `at` by the clock; Infinity: not at all. `process` says whether it keeps the process alive. */
  set(at: number, process: 'held' | 'released'): void {
    // Moving the timer for every request would cost more than one early wake-up now and then.
    if (at >= this.#at && at !== Infinity) return;
    this.#cancel();
    this.#at = at;
    if (at === Infinity) return;
    this.#cancel = this.#clock.after(at - this.#clock.now(), () => this.#fired(), process);
  }

  /** The next `set` counts, whatever came before. */
  forget(): void {
    this.#at = Infinity;
  }

  #fired(): void {
    this.#at = Infinity;
    this.#ring();
  }
}
