// The single timer of a connection. It fires for the session machine and for call timeouts.

import type { Clock } from '../lib/clock.ts';

export class ConnectionTimer {
  readonly #clock: Clock;
  readonly #onFire: () => void;
  #cancel: () => void = () => undefined;
  #at = Infinity;

  /** `onFire` may be called early, and must then set the timer again. */
  constructor(clock: Clock, onFire: () => void) {
    this.#clock = clock;
    this.#onFire = onFire;
  }

  /** Fires at clock time `at`; Infinity cancels. `process` says whether the timer keeps the process alive. */
  set(at: number, process: 'held' | 'released'): void {
    // Keep a timer that is due earlier: an occasional early wake-up is cheaper than a reset per request.
    if (at >= this.#at && at !== Infinity) return;
    this.#cancel();
    this.#at = at;
    if (at === Infinity) return;
    this.#cancel = this.#clock.after(at - this.#clock.now(), () => this.#fired(), process);
  }

  /** Makes the next `set` restart the timer, even for a later time. */
  forget(): void {
    this.#at = Infinity;
  }

  #fired(): void {
    this.#at = Infinity;
    this.#onFire();
  }
}
