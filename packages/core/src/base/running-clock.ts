/** Counts the time for which the process has run, so that a pause is not blamed on a disk or a link. */
export class RunningClock {
  readonly #tickMs: number;
  #last: number | undefined;
  #ms = 0;

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  /** Call at every tick. A longer gap between two calls counts as one tick. */
  read(now: number): number {
    this.#ms += Math.min(now - (this.#last ?? now), this.#tickMs);
    this.#last = now;
    return this.#ms;
  }
}
