// The schedule of an open loop: requests are due at fixed instants, whatever the server does. Latency counts from these
// instants, so a server that stalls is charged for every request that had to wait (no coordinated omission).

import { performance } from 'node:perf_hooks';
import type { Run } from './run.ts';

/** Replies are not read during a sleep, so this bounds what the generator adds to their latency. */
const sleepMaxMs = 0.1;
const neverSignalled = new Int32Array(new SharedArrayBuffer(4));

export class Schedule {
  readonly #intervalMs: number;
  #startedAt = 0;

  constructor(perSecond: number) {
    this.#intervalMs = 1000 / perSecond;
  }

  /** When the request of this number, counted from 0 over all connections, is due, in milliseconds. */
  dueAt(request: number): number {
    return this.#startedAt + request * this.#intervalMs;
  }

  /** Starts now and calls `due` with the number of each request in its time; resolves when the run has ended. */
  follow(run: Run, due: (request: number) => void): Promise<void> {
    this.#startedAt = performance.now();
    let next = 0;
    return new Promise((ended) => {
      const turn = (): void => {
        const until = Math.min(performance.now(), run.endedAt);
        while (this.dueAt(next) <= until) due(next++);
        if (!run.going) return ended();
        // Timers have millisecond resolution, and spinning would take a core from the server.
        const sleepMs = Math.min(this.dueAt(next) - performance.now(), sleepMaxMs);
        if (sleepMs > 0) Atomics.wait(neverSignalled, 0, 0, sleepMs);
        setImmediate(turn);
      };
      turn();
    });
  }
}
