// Measures event loop stalls during a disk operation. A stall delays the completion callback, and would otherwise be
// reported as a slow disk.

import { performance } from 'node:perf_hooks';

const stepMs = 10;
/** Normal timer lag on an idle event loop. */
const ordinaryLagMs = 5;

export class LoopStalls {
  #timer: NodeJS.Timeout | undefined;
  #isWatching = false;
  #isArmed = false;
  #due = 0;
  #stalledMs = 0;

  /** Starts measuring stalls. The previous measurement must have ended. */
  begin(): void {
    this.#isWatching = true;
    this.#stalledMs = 0;
    // A busy log appends many times per step, so the timer keeps running.
    if (this.#isArmed) this.#due = Math.max(this.#due, performance.now());
    else this.#wait();
  }

  /** Returns the milliseconds for which the event loop was stalled since `begin`. */
  end(): number {
    this.#isWatching = false;
    this.#measureLag();
    return this.#stalledMs;
  }

  #wait(): void {
    this.#isArmed = true;
    this.#due = performance.now() + stepMs;
    if (this.#timer === undefined) this.#timer = setTimeout(() => this.#tick(), stepMs).unref();
    else this.#timer.refresh();
  }

  #tick(): void {
    this.#isArmed = false;
    if (!this.#isWatching) return;
    this.#measureLag();
    this.#wait();
  }

  #measureLag(): void {
    const late = performance.now() - this.#due;
    if (late > ordinaryLagMs) this.#stalledMs += late;
  }
}
