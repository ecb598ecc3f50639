// Purges old snapshots and logs, periodically or on demand. Only verified snapshots count toward the retain count.

import { basename, join } from 'node:path';
import { goodSnapshots, obsoleteFiles, purge, run } from '@corral/core';
import type { HistoryDirs } from '@corral/core';
import { timerMs } from '../util/timers.ts';
import { measureDisk, removeAside } from './disk-usage.ts';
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
    return promised<string[]>((done) => run(obsoleteFiles(this.#storage, this.#dirs, this.#keep, good), done));
  }

  /** Deletes old snapshots and transaction logs, and returns their paths. */
  async run(): Promise<readonly string[]> {
    return promised<readonly string[]>((done) => run(purge(this.#storage, this.#dirs, this.#keep), done));
  }

  /** The paths of the set-aside directories, oldest first. They may hold the only copy of some writes. */
  async planSetAside(): Promise<readonly string[]> {
    return (await measureDisk(this.#dirs)).asides.map(({ name }) => join(this.#dirs.snapDir, name));
  }

  /** Deletes these directories of `planSetAside`, with their logs. One that has appeared since then stays. */
  async removeSetAside(planned: readonly string[]): Promise<void> {
    for (const dir of await this.planSetAside())
      if (planned.includes(dir)) await removeAside(this.#dirs, basename(dir));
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
