// What a running server does about the files from before a takeover: it reports them, or purges them if a setting asks.

import { existsSync } from 'node:fs';
import type { LiveSettings } from '@corral/config';
import type { DiskPlan, DiskUsage, HistoryDirs } from '@corral/core';
import type { Logger } from '@corral/platform';
import { dataDirs } from './restore.ts';
import { historyLimits, purgeCommand, purgesTakeover } from './retention.ts';
import { removeMoved, takenOverFiles } from './takeover-files.ts';
import { releaseTakeover, takeoverDir } from './takeover.ts';

export class TakeoverUpkeep {
  readonly #settings: LiveSettings;
  readonly #logger: Logger;
  readonly #dirs: HistoryDirs;
  /** False once nothing is left. No takeover happens while the server runs. */
  #hasFiles: boolean;
  #isReported = false;
  #isChecking = false;

  constructor(settings: LiveSettings, logger: Logger) {
    this.#settings = settings;
    this.#logger = logger;
    this.#dirs = dataDirs(settings.config);
    this.#hasFiles = existsSync(takeoverDir(this.#dirs.snapDir));
  }

  /** The step that frees their space, for a warning; undefined if none is needed. */
  get advice(): string | undefined {
    if (!this.#hasFiles || purgesTakeover(this.#settings)) return undefined;
    return `delete the files from before the takeover with \`${purgeCommand(this.#settings.config)}\``;
  }

  /** Call it before the first purge, and after each change of the settings. */
  applySettings(): void {
    if (this.#hasFiles && purgesTakeover(this.#settings)) releaseTakeover(this.#dirs);
  }

  /** Follows each check of the disk budget. */
  checked(plan: DiskPlan | undefined, usage: DiskUsage): void {
    // `corral purge` may have deleted them, which matters only to the warning of low space.
    const isSettled = this.#isReported && !purgesTakeover(this.#settings) && plan?.isShort === false;
    if (!this.#hasFiles || this.#isChecking || isSettled) return;
    this.#isChecking = true;
    void this.#check(plan, usage)
      .catch((error: unknown) =>
        this.#logger.error({ error: String(error) }, 'the files from before the takeover could not be checked'),
      )
      .finally(() => (this.#isChecking = false));
  }

  async #check(plan: DiskPlan | undefined, { snapshots }: DiskUsage): Promise<void> {
    const files = await takenOverFiles(this.#dirs);
    const since = Date.now() - historyLimits(this.#settings).retainHours * 3_600_000;
    const hasExpired =
      plan !== undefined &&
      (plan.isShort || (snapshots.length >= plan.keep && files.every(({ modified }) => modified <= since)));
    if (files.length === 0 || (hasExpired && purgesTakeover(this.#settings))) {
      const moved = files.filter(({ isMoved }) => isMoved);
      await removeMoved(this.#dirs, moved);
      this.#hasFiles = moved.length < files.length;
      if (moved.length > 0) this.#logger.info({ files: moved.length }, 'files from before the takeover deleted');
    } else if (!this.#isReported && this.advice !== undefined) {
      this.#isReported = true;
      this.#logger.info(
        { files: files.length, bytes: files.reduce((sum, { bytes }) => sum + bytes, 0) },
        `ZooKeeper's snapshots and logs are kept: once you no longer need them, ${this.advice}`,
      );
    }
  }
}
