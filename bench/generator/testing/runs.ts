// Jobs and runs for the tests of the load generator.

import { Run, pause } from '../run.ts';
import type { Job, Load } from '../workloads.ts';

export const jobOf = (load: Load, port = 0): Job => ({
  ...load,
  ports: [port],
  warmupSeconds: 0,
  seconds: 0.02,
  count: 0,
  serverPids: [],
  tag: 't',
});

/** A run that ends after a number of operations instead of a time, so that tests pass on a slow machine. */
export class RunOf extends Run {
  answered = 0;
  readonly #wanted: number;

  constructor(wanted: number) {
    super([]);
    this.#wanted = wanted;
  }

  override done(startedAt: number, now: number): void {
    this.answered++;
    super.done(startedAt, now);
  }

  override async timed(): Promise<void> {
    while (this.answered < this.#wanted) await pause(1);
    this.stop();
  }
}
