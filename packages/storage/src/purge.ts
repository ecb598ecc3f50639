// Purges old snapshots and logs, periodically or on demand. Only verified snapshots count toward the retain count.

import { unlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { decidePurge, goodSnapshots, obsoleteFiles, planDisk, purge, run } from '@corral/core';
import type { DiskPlan, DiskUsage, HistoryDirs, Task, Volume } from '@corral/core';
import { timerMs } from '@corral/platform';
import type { Zxid } from '@corral/protocol';
import { measureDisk, removeAside } from './disk-usage.ts';
import { NodeFiles } from './node-files.ts';
import { NodeStorage } from './node-storage.ts';
import { readRetention, retentionFile } from './retention-file.ts';
import { historyPolicy, snapshotsKeptMin } from './retention.ts';
import { isLog, removeMoved, takenOverFiles } from './takeover-files.ts';
import type { TakenOverFile } from './takeover-files.ts';
import { isTakeover } from './takeover.ts';
import { promised, task } from './task.ts';

const hourMs = 3_600_000;

export interface PurgeOptions extends HistoryDirs {
  /**
   * Valid snapshots to keep; at least 3. Without it, the server's `history.*` settings and the positions of its backups
   * decide, as far as the disk has room. Files from before a takeover are not spared by either.
   */
  readonly keep?: number | undefined;
}

/** A server only moves the files from before a takeover. An operator's purge is the request to delete them. */
class DeletingStorage extends NodeStorage {
  override remove(path: string): Task {
    return task(() => unlink(path));
  }
}

type Retained = Partial<Pick<DiskPlan, 'keepFrom' | 'logsFrom'>>;

/** Deletes old snapshots and transaction logs. Safe to use while a server is running on the directory. */
export class Purger {
  readonly #storage = new DeletingStorage();
  readonly #dirs: HistoryDirs;
  readonly #keep: number;
  readonly #isCountGiven: boolean;

  constructor({ keep, ...dirs }: PurgeOptions) {
    this.#dirs = dirs;
    this.#keep = Math.max(snapshotsKeptMin, keep ?? 0);
    this.#isCountGiven = keep !== undefined;
  }

  /** The paths that `run` would delete, in order. */
  async plan(): Promise<readonly string[]> {
    const [storage, dirs, keep] = [this.#storage, this.#dirs, this.#keep];
    const { moved, retained } = await this.#survey();
    const good = await promised<ReadonlySet<string>>((done) => run(goodSnapshots(storage, dirs, keep), done));
    const obsolete = await promised<string[]>((done) => run(obsoleteFiles(storage, dirs, keep, good, retained), done));
    return [...moved.map(({ path }) => path), ...obsolete];
  }

  /** Deletes old snapshots and transaction logs, and returns their paths. */
  async run(): Promise<readonly string[]> {
    const { moved, retained } = await this.#survey();
    const removed = await promised<readonly string[]>((done) =>
      run(purge(this.#storage, this.#dirs, this.#keep, undefined, retained), done),
    );
    await removeMoved(this.#dirs, moved);
    return [...moved.map(({ path }) => path), ...removed];
  }

  /** The moved files from before a takeover that must go, and the history that stays beside the newest snapshots. */
  async #survey(): Promise<{ moved: TakenOverFile[]; retained: Retained }> {
    const [usage, takenOver] = [await measureDisk(this.#dirs), await takenOverFiles(this.#dirs)];
    const moved = takenOver.filter(({ isMoved }) => isMoved);
    // Without a readable snapshot in place, they may be the only copy of the tree.
    const good = await promised<ReadonlySet<string>>((done) => run(goodSnapshots(this.#storage, this.#dirs, 1), done));
    const lacking = this.#isCountGiven ? this.#keep - usage.snapshots.length : 0;
    return {
      moved: good.size === 0 ? [] : beyond(moved, lacking),
      retained: this.#isCountGiven ? {} : this.#retained(usage, takenOver),
    };
  }

  #retained(usage: DiskUsage, takenOver: readonly TakenOverFile[]): Retained {
    const { snapDir } = this.#dirs;
    if (isTakeover(new NodeFiles(), this.#dirs)) return {};
    const retention = readRetention(snapDir);
    if (retention === undefined)
      throw new Error(
        `${retentionFile(snapDir)} cannot be read, so it is unknown what the history and the backups need; nothing ` +
          'was deleted. Start the server, which writes it again, or say with --keep how many snapshots stay',
      );
    const backups = retention.backups.map(({ zxid }) => zxid);
    const policy = { ...historyPolicy(retention, usage, backups), keepMin: this.#keep, makesRoom: true };
    const { keepFrom, logsFrom } = planDisk(afterRemoving(takenOver, usage), policy, Infinity, Date.now());
    // The history since the takeover begins with ZooKeeper's last snapshot.
    const last = usage.snapshots.findLast(({ isTakenOver }) => isTakenOver === true)?.zxid ?? 0;
    return { keepFrom: Math.max(keepFrom, last), logsFrom };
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

/** The files that the newest `keep` snapshots among them do not need. */
function beyond(files: readonly TakenOverFile[], keep: number): TakenOverFile[] {
  if (keep <= 0) return [...files];
  const named = (some: TakenOverFile[]) =>
    some.map(({ path, zxid }) => ({ name: path, zxid: zxid as Zxid, valid: true }));
  const [snapshots, logs] = [named(files.filter((file) => !isLog(file))), named(files.filter(isLog))];
  const decision = decidePurge({ snapshots, logs, keep });
  const obsolete = new Set([...decision.snapshots, ...decision.logs]);
  return files.filter(({ path }) => obsolete.has(path));
}

/** The usage once these files are gone. So a disk that they have filled costs no history. */
function afterRemoving(files: readonly TakenOverFile[], usage: DiskUsage): DiskUsage {
  const { snapVolume, logVolume, logs } = usage;
  const freed = (volume: Volume, some: readonly TakenOverFile[]): Volume => ({
    ...volume,
    freeBytes: some.reduce((sum, { bytes }) => sum + bytes, volume.freeBytes),
  });
  return {
    ...usage,
    // If the dataLogDir was left out, its logs may continue every snapshot.
    logs: logs.length > 0 ? logs : [{ zxid: 0, bytes: 0, modified: 0 }],
    snapVolume: freed(snapVolume, logVolume ? files.filter((file) => !isLog(file)) : files),
    logVolume: logVolume && freed(logVolume, files.filter(isLog)),
  };
}

/** Calls `purgeNow` every `intervalHours` (never if 0). Returns a function that stops the timer. */
export function startPurging(intervalHours: number, purgeNow: () => void): () => void {
  if (intervalHours <= 0) return () => undefined;
  purgeNow();
  const timer = setInterval(purgeNow, timerMs(intervalHours * hourMs));
  timer.unref();
  return () => clearInterval(timer);
}
