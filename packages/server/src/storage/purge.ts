// Purges old snapshots and logs, periodically or on demand. Only verified snapshots count toward the retain count.

import { goodSnapshots, obsoleteFiles, purge, run } from '@corral/core';
import type { Disk, HistoryDirs } from '@corral/core';
import type { LiveSettings } from '../config/live.ts';
import type { Logger } from '../logging/logger.ts';
import { timerMs } from '../util/timers.ts';
import { NodeStorage } from './node-storage.ts';
import { promised } from './task.ts';
import { historyReach, planRetention, retainMsOf } from './retention.ts';

export const snapshotsKeptMin = 3;
const hourMs = 3_600_000;
/** Interval at which the total size of snapshots and logs is checked between two purges. */
const sizeCheckMs = 60_000;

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

/**
 * Runs autopurge. Changing the interval or the retention purges immediately and restarts the timer. `purgeLabels` is
 * called with the zxid at which the history begins. Returns a function that stops it.
 */
export function startAutopurge(
  settings: LiveSettings,
  disk: Disk,
  logger: Logger,
  purgeLabels: (before: number) => Promise<void>,
): () => void {
  let running = Promise.resolve();
  let isStopped = false;
  const purgeFiles = async (isDue: boolean): Promise<void> => {
    const { purgeIntervalHours, snapRetainCount } = settings.config;
    const plan =
      purgeIntervalHours > 0 && retainMsOf(settings) > 0 ? await planRetention(settings, disk.dirs) : undefined;
    const isTooLarge = plan !== undefined && plan.bytes > plan.bytesMax;
    // A purge reads whole snapshots to verify them, so skip it if nothing has expired.
    if (isStopped || plan?.expired === 0 || !(isDue || isTooLarge)) return;
    const keep = Math.max(snapshotsKeptMin, snapRetainCount);
    const removed = await promised<readonly string[]>((done) => disk.purge(keep, done, plan?.keepFrom));
    if (removed.length > 0) logger.info({ files: removed.length }, 'old snapshots and logs deleted');
  };
  const check = (isDue: boolean): void => {
    running = running
      .then(() => purgeFiles(isDue))
      .then(() => (isStopped ? undefined : purgeLabels(historyReach(disk.dirs)?.zxid ?? 0)))
      .catch((error: unknown) => logger.error({ error: String(error) }, 'old snapshots and logs could not be deleted'));
  };
  const sizeTimer = setInterval(() => check(false), sizeCheckMs).unref();
  let stop = startPurging(settings.config.purgeIntervalHours, () => check(true));
  settings.follow(['purgeIntervalHours', 'historyRetainHours', 'historyMaxSizeMb'], ({ purgeIntervalHours }) => {
    stop();
    if (!isStopped) stop = startPurging(purgeIntervalHours, () => check(true));
  });
  return () => {
    isStopped = true;
    clearInterval(sizeTimer);
    stop();
  };
}
