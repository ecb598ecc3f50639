// Runs the core's disk budget on a server: supplies its timers and measurements, and reports in the log and the metrics.

import { basename } from 'node:path';
import type { LiveSettings } from '@corral/config';
import { DiskBudget, asideBytes, planDisk, snapshotBytesOf } from '@corral/core';
import type { BudgetEvent, Disk, DiskUsage, Engine, InputBody } from '@corral/core';
import { timerMs, within } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { BackupPositions } from './backup-positions.ts';
import { measureDisk, measureVolumes, volumeStates } from './disk-usage.ts';
import type { VolumeState } from './disk-usage.ts';
import { startPurging } from './purge.ts';
import { RetentionWriter, storedPositions } from './retention-file.ts';
import { diskPolicy, historyLimits, isPurging, keepsHistory, purgeAsideCommand, reachOf } from './retention.ts';
import { TakeoverUpkeep } from './takeover-upkeep.ts';
import { dataFilesIn } from './takeover.ts';
import { task } from './task.ts';

/** Others may fill the volume, so its free space is polled. A change by `freeShare` has the files measured. */
const poll = { everyMs: 1000, freeShare: 1 / 16, measureMs: 60_000 };
/** The positions of backups age, so they are stored again. */
const storeEveryMs = 600_000;
const warningIntervalMs = 600_000;
/** A hung snapshot disk must not stop the backup of the log. */
const storeMsMax = 1000;

interface AutopurgeParts {
  readonly settings: LiveSettings;
  readonly host: { readonly disk: Disk; readonly engine: Engine; step(input: InputBody): void };
  readonly logger: Logger;
  /** `purge` gets the zxid at which the history begins, and never rejects. */
  readonly labels: { purge(before: number): Promise<void> };
  readonly backfill: { readonly completeFrom: number };
}

type DiskGauges = Record<
  | `history_${'reach_seconds' | 'bytes' | 'limit_bytes'}`
  | `disk_${'free_bytes' | 'used_percent' | 'space_low'}`
  | 'set_aside_bytes',
  number
>;

export class Autopurge {
  readonly backups: BackupPositions;
  readonly #parts: AutopurgeParts;
  readonly #retention: RetentionWriter;
  readonly #takeover: TakeoverUpkeep;
  readonly #budget: DiskBudget;
  /** The latest measurement. Metrics come from it, so that a scrape never waits for the disk. */
  #usage: DiskUsage;
  #measuredAt = 0;
  #storedAt = performance.now();
  #warnedAt = -Infinity;
  #asidesReported = 0;
  #labelsPurged = { before: 0, at: 0 };
  #polling: NodeJS.Timeout | undefined;
  #stopPurging: (() => void) | undefined;
  #isStopped = false;

  constructor(parts: AutopurgeParts, usage: DiskUsage) {
    const { settings, host, logger } = parts;
    const { disk } = host;
    this.#parts = parts;
    this.#usage = usage;
    this.backups = new BackupPositions(storedPositions(disk.dirs.snapDir, usage));
    this.#retention = new RetentionWriter(
      disk.dirs.snapDir,
      () => ({ ...historyLimits(settings), backups: this.backups.positions }),
      (error) =>
        logger.warn(
          { error: String(error) },
          'the file retention could not be written, so a restart or `corral purge` may delete logs that a backup needs',
        ),
    );
    this.#takeover = new TakeoverUpkeep(settings, logger);
    this.#budget = new DiskBudget({
      disk,
      time: {
        moment: () => ({ now: performance.now(), wall: Date.now() }),
        at(now, work) {
          const timer = setTimeout(work, timerMs(now - performance.now()));
          return () => clearTimeout(timer);
        },
      },
      jitter: Math.random(),
      // A standalone server accepts syncLimit=0.
      syncLimitMs: settings.config.syncLimitTicks * settings.config.tickTimeMs || Infinity,
      survey: task(async () => {
        this.#measuredAt = performance.now();
        return (this.#usage = await measureDisk(disk.dirs));
      }),
      policy: (volumes) => (isPurging(settings) ? diskPolicy(settings, volumes, this.backups.zxids) : undefined),
      treeBytes: () => this.#treeBytes,
      requestSnapshot: () => host.step({ kind: 'snapshotDue' }),
      report: (event) => this.#report(event),
    });
  }

  /** Changing the interval or the retention purges immediately and restarts the timer. */
  start(): void {
    const { settings } = this.#parts;
    const schedule = (): void => {
      this.#parts.host.disk.keepsHistory = keepsHistory(settings);
      this.#stopPurging?.();
      if (this.#isStopped) return;
      this.#takeover.applySettings();
      void this.#retention.store();
      this.#stopPurging = startPurging(settings.config.purgeIntervalHours, () => this.#budget.purge());
    };
    this.#retention.storeNow();
    this.#takeover.applySettings();
    this.#budget.start();
    schedule();
    settings.follow(['purgeIntervalHours', 'historyRetainHours', 'historyMaxSizeMb'], schedule);
    this.#polling = setTimeout(() => void this.#poll(), poll.everyMs).unref();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#polling);
    this.#stopPurging?.();
    this.#budget.stop();
  }

  /** Records that a backup has the log up to `zxid`. */
  backupFetched(backup: string, zxid: number): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    this.backups.fetched(backup, zxid);
    return within(storeMsMax, this.#retention.store());
  }

  get usage(): DiskUsage {
    return this.#usage;
  }

  gauges(): DiskGauges {
    const [usage, volume, now] = [this.#usage, this.#volume, Date.now()];
    const { bytes, bytesMax } = planDisk(usage, { ...diskPolicy(this.#parts.settings, usage), retainMs: 0 }, 0, now);
    return {
      history_reach_seconds: Math.max(
        0,
        Math.round((now - (reachOf(usage, this.#parts.backfill.completeFrom)?.since ?? now)) / 1000),
      ),
      history_bytes: bytes,
      history_limit_bytes: bytesMax,
      set_aside_bytes: asideBytes(usage.asides),
      disk_free_bytes: volume?.freeBytes ?? -1,
      disk_used_percent: volume?.usedPercent ?? 0,
      disk_space_low: Number(volume?.isLow ?? false),
    };
  }

  get #treeBytes(): number {
    return snapshotBytesOf(this.#parts.host.engine.inspect().state);
  }

  get #volume(): VolumeState | undefined {
    return volumeStates(this.#parts.host.disk.dirs, this.#usage, this.#treeBytes).at(0);
  }

  async #poll(): Promise<void> {
    // The next measurement reports a lasting error.
    const now = await measureVolumes(this.#parts.host.disk.dirs).catch(() => this.#usage);
    if (this.#isStopped) return;
    const hasChanged = (['snapVolume', 'logVolume'] as const).some((volume) => {
      const before = this.#usage[volume]?.freeBytes ?? 0;
      return Math.abs((now[volume]?.freeBytes ?? 0) - before) > before * poll.freeShare;
    });
    if (hasChanged || performance.now() - this.#measuredAt >= poll.measureMs) this.#budget.check();
    if (performance.now() - this.#storedAt >= storeEveryMs) {
      this.#storedAt = performance.now();
      void this.#retention.store();
    }
    this.#reportAsides();
    this.#polling?.refresh();
  }

  #report(event: BudgetEvent): void {
    const { logger } = this.#parts;
    if (event.kind === 'failed')
      return logger.error({ error: String(event.error) }, 'old snapshots and logs could not be deleted');
    const files = event.removed.length - this.#reportMoved(event.removed);
    if (files > 0 && event.plan?.isShort === true)
      return logger.warn({ files }, 'disk space is low: old snapshots and logs deleted');
    if (files > 0) return logger.info({ files }, 'old snapshots and logs deleted');
    this.#purgeLabels(event.plan?.logsFrom);
    this.#takeover.checked(event.plan, this.#usage);
    const volume = this.#volume;
    if (volume?.isLow !== true || performance.now() - this.#warnedAt < warningIntervalMs) return;
    this.#warnedAt = performance.now();
    this.#asidesReported = 0;
    const advice =
      this.#takeover.advice ?? (event.plan === undefined ? 'enable autopurge.purgeInterval' : 'delete other files');
    logger.warn(
      { directory: volume.dir, freeBytes: volume.freeBytes, usedPercent: volume.usedPercent },
      `disk space is low, and a full disk halts the server: enlarge the volume, or ${advice}`,
    );
  }

  /** Returns how many of the removed files are from before a takeover, and so were only moved. */
  #reportMoved(removed: readonly string[]): number {
    const upTo = [...this.#usage.snapshots, ...this.#usage.logs].reduce(
      (last, { zxid, isTakenOver }) => (isTakenOver === true ? Math.max(last, zxid) : last),
      -1,
    );
    const files = dataFilesIn(removed.map((path) => basename(path))).filter(({ zxid }) => zxid <= upTo).length;
    if (files > 0) this.#parts.logger.info({ files }, 'files from before the takeover moved to version-2/takeover');
    return files;
  }

  /** Warns after startup, of each new directory, and with each warning of low space. */
  #reportAsides(): void {
    const [{ asides }, { logger, settings, host }] = [this.#usage, this.#parts];
    // Until a member serves, the ensemble may need that data to recover.
    if (!host.engine.isServing) return;
    if (asides.length > this.#asidesReported)
      logger.warn(
        { directories: asides.length, newest: asides.at(-1)!.name, bytes: asideBytes(asides) },
        'set-aside data may be the only copy of some writes, so the server never deletes it: check it, then run ' +
          `\`${purgeAsideCommand(settings.config)}\``,
      );
    this.#asidesReported = asides.length;
  }

  #purgeLabels(logsFrom = Infinity): void {
    const [before, at] = [Math.min(reachOf(this.#usage)?.zxid ?? 0, logsFrom), performance.now()];
    // Labels of purged transactions may still arrive from other members.
    if (before === this.#labelsPurged.before && at - this.#labelsPurged.at < poll.measureMs) return;
    this.#labelsPurged = { before, at };
    void this.#parts.labels.purge(before);
  }
}
