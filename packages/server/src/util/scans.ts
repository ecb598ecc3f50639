// Long work in short slices. All scans of a server together get one slice in each turn of the event loop, so clients wait
// no longer for a hundred scans than for one.

import { ProblemError } from '@corral/api';

export const scanLimits = {
  sliceMs: 1,
  /** Scans that take turns. Each may hold some bytes for every node of the tree. */
  runningMax: 4,
  waitingMax: 256,
} as const;

/** The clock is read after so many units of work. */
const unitsPerLook = 1000;

/** Work that pauses with `if (pace.isDue(units)) yield`. The tree may change during a pause. */
export type Steps<T> = Generator<void, T, void>;

export class Pace {
  #units = 0;
  #sliceEnd = 0;

  /** Counts work that was done, and tells whether the slice is over. A unit is about 20 ns, as in the core. */
  isDue(units: number): boolean {
    this.#units += units;
    if (this.#units < unitsPerLook) return false;
    this.#units = 0;
    return performance.now() >= this.#sliceEnd;
  }

  beginSlice(): void {
    this.#sliceEnd = performance.now() + scanLimits.sliceMs;
  }
}

/** Runs one slice; true when the scan is over. */
type Scan = () => boolean;

export class Scans {
  readonly #pace = new Pace();
  /** The first `runningMax` take turns. */
  readonly #scans: Scan[] = [];

  /** Resolves to the result of the work. Rejects when it throws, when the signal is aborted, or when too many wait. */
  run<T>(work: (pace: Pace) => Steps<T>, signal?: AbortSignal): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#scans.length >= scanLimits.waitingMax)
        throw new ProblemError('TooManyRequests', 'too many lists and searches are under way; try again');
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
      if (this.#scans.push(scan) === 1) setImmediate(() => this.#slice());
    });
  }

  #slice(): void {
    const scans = this.#scans;
    this.#pace.beginSlice();
    const isOver = scans[0]();
    const scan = scans.shift()!;
    if (!isOver) scans.splice(scanLimits.runningMax - 1, 0, scan);
    if (scans.length > 0) setImmediate(() => this.#slice());
  }
}
