// Purges old snapshots and logs, periodically or on demand. Only verified snapshots count toward the retain count.

import { goodSnapshots, obsoleteFiles, purge, run } from '@corral/core';
import type { HistoryDirs } from '@corral/core';
import { timerMs } from '../util/timers.ts';
import { NodeStorage } from './node-storage.ts';
import { promised } from './task.ts';
import { snapshotsKeptMin } from './retention.ts';

const hourMs = 3_600_000;

export interface PurgeOptions extends HistoryDirs {
  /** Valid snapshots to keep; at least 3. */
  readonly keep: number;
}

/** Deletes old snapshots and transaction logs. Safe to use while a server is running on the directory. */
export class Purger {
  readonly #storage = new NodeStorage();
  readonly #dirs: HistoryDirs;
  readonly #keep: number;

  constructor({ keep, ...dirs }: PurgeOptions) {
    this.#dirs = dirs;
    this.#keep = Math.max(snapshotsKeptMin, keep);
  }

  /** The paths that `run` would delete, in order. */
  async plan(): Promise<readonly string[]> {
    const good = await promised<ReadonlySet<string>>((done) =>
      run(goodSnapshots(this.#storage, this.#dirs, this.#keep), done),
    );
    return promised((done) => run(obsoleteFiles(this.#storage, this.#dirs, this.#keep, good), done));
  }

  /** Deletes old snapshots and transaction logs, and returns their paths. */
  run(): Promise<readonly string[]> {
    return promised((done) => run(purge(this.#storage, this.#dirs, this.#keep), done));
  }
}

/** Calls `purgeNow` every `intervalHours` (never if 0). Returns a function that stops the timer. */
export function startPurging(intervalHours: number, purgeNow: () => void): () => void {
  if (intervalHours <= 0) return () => undefined;
  purgeNow();
  const timer = setInterval(purgeNow, timerMs(intervalHours * hourMs));
  timer.unref();
  return () => clearInterval(timer);
}
