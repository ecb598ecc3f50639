// Purges old snapshots and logs, periodically or on demand. Only verified snapshots count toward the retain count.

import { join } from 'node:path';
import { goodSnapshots, isStandalone, obsoleteFiles, purge, run } from '@corral/core';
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
    const files = await promised<string[]>((done) =>
      run(obsoleteFiles(this.#storage, this.#dirs, this.#keep, good), done),
    );
    return [...files, ...(await this.#oldDiscarded()).map((name) => join(this.#dirs.snapDir, name))];
  }

  /** Deletes old snapshots and transaction logs, and returns their paths. */
  async run(): Promise<readonly string[]> {
    const files = await promised<readonly string[]>((done) => run(purge(this.#storage, this.#dirs, this.#keep), done));
    const names = await this.#oldDiscarded();
    for (const name of names) await removeAside(this.#dirs, name);
    return [...files, ...names.map((name) => join(this.#dirs.snapDir, name))];
  }

  /** Each leader failure may add one of these directories, and without autopurge nothing else deletes them. */
  async #oldDiscarded(): Promise<string[]> {
    const { asides } = await measureDisk(this.#dirs);
    const discarded = asides.filter((one) => one.name.startsWith('discarded-') && !isStandalone(one));
    return discarded.slice(0, -this.#keep).map(({ name }) => name);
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
