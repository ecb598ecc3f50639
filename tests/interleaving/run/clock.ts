// The test kit's virtual clock, with a fixed date and with the random numbers of one seed.

import { VirtualClock } from '@corral/testing/portable';
import type { Random } from '../../harness/random.ts';

export const startAt = new Date('2030-01-01');

export class SeededClock extends VirtualClock {
  readonly #random: Random;

  constructor(random: Random) {
    super({ startAt });
    this.#random = random;
  }

  override random(): number {
    return this.#random.next();
  }

  /** The kit waits some spare turns for foreign code. Here all code posts its tasks to `turns`. */
  override settle(): Promise<void> {
    return new Promise((resolve) => {
      const look = (): unknown => (this.turns.isIdle ? resolve() : setImmediate(look));
      setImmediate(look);
    });
  }

  /** Resolves with false if one of the signals cuts the sleep short. */
  sleep(ms: number, ...signals: AbortSignal[]): Promise<boolean> {
    return new Promise((resolve) => {
      if (signals.some(({ aborted }) => aborted)) return resolve(false);
      const interrupt = (): void => resolve(false);
      for (const signal of signals) signal.addEventListener('abort', interrupt);
      this.after(ms, () => {
        for (const signal of signals) signal.removeEventListener('abort', interrupt);
        resolve(true);
      });
    });
  }
}
