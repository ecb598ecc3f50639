// Queues long scans. Together they wait for one slice at a time, so a hundred scans delay clients no more than one.

import { ProblemError } from '@corral/api';
import { sliceMs, timeShare } from '@corral/platform';

export const scanLimits = {
  /** Maximum scans that run concurrently. Each may hold a few bytes per znode. */
  runningMax: 4,
  waitingMax: 256,
} as const;

/** A scan checks whether its time slice is over only after this many units of work, to save clock reads. */
const unitsPerClockRead = 1000;

/** Work that pauses with `if (pace.isDue(units)) yield`. The tree may change during a pause. */
export type Steps<T> = Generator<void, T, void>;

export class Pace {
  #units = 0;
  #sliceEnd = 0;

  /** Records work done and returns whether the slice is over. A unit is about 20 ns, as in the core. */
  isDue(units: number): boolean {
    this.#units += units;
    if (this.#units < unitsPerClockRead) return false;
    this.#units = 0;
    return performance.now() >= this.#sliceEnd;
  }

  beginSlice(): void {
    this.#sliceEnd = performance.now() + sliceMs.min;
  }
}

/** Runs a scan for one time slice; returns true when the scan has finished. */
type Scan = () => boolean;

export class Scans {
  readonly #pace = new Pace();
  /** Unfinished scans. The first `runningMax` run round-robin; the rest wait. */
  readonly #scans: Scan[] = [];

  /** Runs `work` in time slices. Rejects if it throws, if `signal` aborts, or if too many scans are already waiting. */
  run<T>(work: (pace: Pace) => Steps<T>, signal?: AbortSignal): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#scans.length >= scanLimits.waitingMax)
        throw new ProblemError('TooManyRequests', 'too many node listings and searches are in progress; try again');
      let steps: Steps<T> | undefined;
      const scan = (): boolean => {
        try {
          signal?.throwIfAborted();
          const step = (steps ??= work(this.#pace)).next();
          if (step.done !== true) return false;
          resolve(step.value);
        } catch (error) {
          reject(error);
        }
        return true;
      };
      if (this.#scans.push(scan) === 1) void this.#drain();
    });
  }

  async #drain(): Promise<void> {
    const scans = this.#scans;
    while (scans.length > 0) {
      await timeShare.slice('scans');
      this.#pace.beginSlice();
      const isOver = scans[0]();
      const scan = scans.shift()!;
      if (!isOver) scans.splice(scanLimits.runningMax - 1, 0, scan);
    }
  }
}
