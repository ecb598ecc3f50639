// A process's storage on the simulated disk, and its disk budget.

import { DiskBudget, PlainStorage, logFilesIn, snapshotsIn } from '@corral/core';
import type { Disk, DiskUsage, NamedFile, NewFile, PlainFiles, Schedule, Task, Time } from '@corral/core';
import { dataDir, keptDir } from '../base/addresses.ts';
import type { SimDisk } from '../disk/disk.ts';
import type { EventQueue } from '../events.ts';
import type { Knobs } from '../knobs/knobs.ts';
import type { DiskDelays } from './disk-delays.ts';

export class SimStorage extends PlainStorage {
  /** Extra time for the fsync of the next snapshot. Other operations overtake it, as with a separate `dataLogDir`. */
  snapshotDelayMs = 0;
  /** When the last delayed fsync ends. */
  delayedUntil = 0;
  readonly #queue: EventQueue;
  readonly #delays: DiskDelays;

  constructor(files: PlainFiles, schedule: Schedule, queue: EventQueue, delays: DiskDelays) {
    super(files, schedule);
    this.#queue = queue;
    this.#delays = delays;
  }

  override overwrite(paths: readonly string[], bytes: Uint8Array): Task<boolean> {
    if (paths[0].endsWith('/acceptedEpoch')) this.#delays.epochWriteBegins('inPlace');
    return super.overwrite(paths, bytes);
  }

  override create(path: string): Task<NewFile> {
    if (path.includes('/acceptedEpoch')) this.#delays.epochWriteBegins('asNewFiles');
    const [create, ms] = [super.create(path), this.snapshotDelayMs];
    if (ms === 0 || !path.includes('/snapshot.')) return create;
    this.snapshotDelayMs = 0;
    const slow = (file: NewFile): NewFile => ({
      ...file,
      sync: () => (done) => {
        this.delayedUntil = Math.max(this.delayedUntil, this.#queue.now + ms);
        this.#queue.after(ms, () => file.sync()(done));
      },
    });
    return (done) => create((error, file) => done(error, file && slow(file)));
  }
}

export const temporaryFiles = (disk: SimDisk): string[] =>
  [...disk.names.keys()].filter((path) => path.endsWith('.tmp'));

/** Set-aside data shows only in the free space. */
export function usageOf(disk: SimDisk): DiskUsage {
  const measure = (select: (names: string[]) => NamedFile[]): DiskUsage['logs'] =>
    [keptDir, dataDir]
      .flatMap((dir) =>
        select(disk.list(dir)).map(({ name, zxid }) => ({ zxid, bytes: disk.size(`${dir}/${name}`), modified: 0 })),
      )
      .sort((a, b) => a.zxid - b.zxid);
  return {
    snapshots: measure(snapshotsIn),
    logs: measure(logFilesIn),
    labels: [],
    temporaryBytes: temporaryFiles(disk).reduce(
      (sum, path) => sum + (path.startsWith(`${dataDir}/snapshot.`) ? disk.size(path) : 0),
      0,
    ),
    asides: [],
    snapVolume: { bytes: disk.volumeBytes, freeBytes: disk.freeBytes },
    logVolume: undefined,
  };
}

/** The production budget, with the limit `diskBudgetBytes`. */
export function budgetOf(
  disk: Disk,
  files: SimDisk,
  time: Time,
  knobs: Knobs,
  requestSnapshot: () => void,
  treeBytes: () => number,
): DiskBudget {
  const [keep, bytesMax] = [Math.max(1, knobs.keepSnapshots), knobs.diskBudgetBytes];
  return new DiskBudget({
    disk,
    time,
    requestSnapshot,
    jitter: 0,
    syncLimitMs: knobs.syncLimitMs,
    policy: () => ({ keep, keepMin: 1, retainMs: Infinity, bytesMax, paceBytes: bytesMax, logBytesMin: 256 }),
    survey: (done) => disk.storage.pause(() => done(undefined, usageOf(files))),
    treeBytes,
    report: () => undefined,
  });
}
