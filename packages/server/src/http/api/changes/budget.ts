// Limits the change streams of a busy server to a share of its event loop. They then fall behind instead of slowing down
// clients, and catch up from the log later.

import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Steps } from '../../../util/scans.ts';

/**
 * The fraction of event loop time that change streams may use. Garbage collection and system calls add half as much.
 */
const share = 0.12;
/** A server counts as busy if its event loop utilization exceeds this while the change streams are paused. */
const busyAbove = 0.5;
const restMs = { min: 2, step: 20, max: 1000 };
/** Estimated rate at which bytes are checked, copied or sent. */
const bytesPerMs = 1 << 20;

export class StreamBudget {
  #spentMs = 0;
  /** Event loop utilization, as a moving average, because a saturated server also waits for its disk at times. */
  #utilization = 0;
  #since = performance.now();

  /** Runs `steps`, and counts their duration against the change streams' share of the event loop. */
  *charged<T>(steps: Steps<T>): Steps<T> {
    for (;;) {
      const began = performance.now();
      const step = steps.next();
      this.#spentMs += performance.now() - began;
      if (step.done === true) return step.value;
      yield;
    }
  }

  chargeBytes(bytes: number): void {
    this.#spentMs += bytes / bytesPerMs;
  }

  /** Waits until the change streams are within their share of the event loop, or the server has time to spare. */
  async rest(): Promise<void> {
    const leftMs = (): number => this.#since + Math.min(restMs.max, this.#spentMs / share) - performance.now();
    for (let ms = restMs.min; leftMs() > 0; ms = restMs.step) {
      const before = performance.eventLoopUtilization();
      await sleep(ms);
      this.#utilization = 0.75 * this.#utilization + 0.25 * performance.eventLoopUtilization(before).utilization;
      if (this.#utilization < busyAbove) break;
    }
    this.#spentMs = 0;
    this.#since = performance.now();
  }
}
