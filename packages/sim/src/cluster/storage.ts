// A process's storage on the simulated disk.

import { PlainFiles, PlainStorage, logFilesIn, snapshotsIn } from '@corral/core';
import type { DiskUsage, NamedFile, NewFile, Schedule, Task } from '@corral/core';
import { dataDir, keptDir } from '../base/addresses.ts';
import type { SimDisk } from '../disk/disk.ts';
import type { EventQueue } from '../events.ts';
import type { DiskDelays } from './disk-delays.ts';

/** Files that recovery reads in pieces of `scanBytes`. */
export class PiecemealFiles extends PlainFiles {
  readonly scanBytes: number;

  constructor(disk: SimDisk, scanBytes: number) {
    super(disk);
    this.scanBytes = scanBytes;
  }

  override *readSnapshot(path: string): Iterable<Uint8Array> {
    for (let at = 0; at < this.size(path); at += this.scanBytes) {
      const piece = this.read(path, at, this.scanBytes);
      yield piece;
      // A server reuses its buffer.
      piece.fill(0xdb);
    }
  }
}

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
