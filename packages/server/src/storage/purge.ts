// Purges old snapshots and logs, periodically or on demand. Only verified snapshots count toward the retain count.

import { goodSnapshots, obsoleteFiles, purge, run } from '@corral/core';
import type { Disk, HistoryDirs } from '@corral/core';
import type { LiveSettings } from '../config/live.ts';
import type { Logger } from '../logging/logger.ts';
import { timerMs } from '../util/timers.ts';
import { NodeStorage } from './node-storage.ts';
import { promised } from './task.ts';

export const snapshotsKeptMin = 3;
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
    return obsoleteFiles(this.#storage.files, this.#dirs, this.#keep, good);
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

/** Runs autopurge. Changing the interval purges immediately and restarts the timer. Returns a function that stops it. */
export function startAutopurge(settings: LiveSettings, disk: Disk, logger: Logger): () => void {
  const purgeNow = (): void =>
    disk.purge(Math.max(snapshotsKeptMin, settings.config.snapRetainCount), (error, removed = []) => {
      if (error !== undefined) logger.error({ error: String(error) }, 'old snapshots and logs could not be deleted');
      else if (removed.length > 0) logger.info({ files: removed.length }, 'old snapshots and logs deleted');
    });
  let stop: (() => void) | undefined = startPurging(settings.config.purgeIntervalHours, purgeNow);
  settings.follow(['purgeIntervalHours'], ({ purgeIntervalHours }) => {
    stop?.();
    stop &&= startPurging(purgeIntervalHours, purgeNow);
  });
  return () => {
    stop?.();
    stop = undefined;
  };
}
