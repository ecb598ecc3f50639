// Measures the data files and their volumes.

import { existsSync, readdirSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { keptDirs, logFilesIn, snapshotsIn } from '@corral/core/storage';
import type { MeasuredAside, DiskUsage, HistoryDirs, MeasuredFile, NamedFile, Volume } from '@corral/core';
import { blockBytesOf } from './block-size.ts';
import { labelFilesIn } from './label-files.ts';
import { NodeFiles, temporaryPrefix, unlessMissing } from './node-files.ts';
import { onSnapshotDisk, readdir, rm, stat, statfs } from './snapshot-disk.ts';
import { takenOverUpTo } from './takeover.ts';

/** Only the names that a server generates, so that renaming a directory protects it. */
const asideName = /^(damaged-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d-\d{3}Z|(differing|discarded)-[\da-f]{1,14})(-\d{1,3})?$/;
/** Free space below both of these is low. */
const low = { share: 0.2, bytes: 20 * 2 ** 30 };

export type Volumes = Pick<DiskUsage, 'snapVolume' | 'logVolume'>;

export const namesIn = async (dir: string): Promise<string[]> => (await readdir(dir).catch(unlessMissing)) ?? [];
const entryAt = (path: string): Promise<Stats | undefined> => onSnapshotDisk(() => lstat(path)).catch(unlessMissing);
const isDirectory = async (path: string): Promise<boolean> => (await entryAt(path))?.isDirectory() === true;

/** Apache's preallocated logs are sparse, so count the blocks. */
export const bytesOf = ({ size, blocks }: Stats): number => Math.min(size, blocks * 512 || Infinity);
/** The 64-bit file ids of NTFS are rounded in a number, so neighbors may share one. */
const inodeOf = ({ dev, ino, size }: Stats): string => `${dev}:${ino}:${Number.isSafeInteger(ino) ? '' : size}`;

async function volumeOf(dir: string): Promise<Volume> {
  const found = await statfs(dir).catch(() => undefined);
  if (found === undefined || found.blocks === 0) return { bytes: Infinity, freeBytes: Infinity };
  const unit = await blockBytesOf(dir, found);
  return { bytes: found.blocks * unit, freeBytes: found.bavail * unit };
}

export async function measureVolumes({ snapDir, logDir }: HistoryDirs): Promise<Volumes> {
  const snapVolume = await volumeOf(snapDir);
  if (logDir === snapDir) return { snapVolume, logVolume: undefined };
  const logVolume = await volumeOf(logDir);
  const deviceOf = async (dir: string): Promise<number | undefined> => (await stat(dir).catch(unlessMissing))?.dev;
  // Directories with project quotas share a device, but each has its own size.
  const isShared = logVolume.bytes === snapVolume.bytes && (await deviceOf(snapDir)) === (await deviceOf(logDir));
  return { snapVolume, logVolume: isShared ? undefined : logVolume };
}

export async function measureDisk(dirs: HistoryDirs): Promise<DiskUsage> {
  const { snapDir, logDir } = dirs;
  const names = await namesIn(snapDir);
  const logNames = logDir === snapDir ? names : await namesIn(logDir);
  const counted = new Set<string>();
  const measure = async (
    dir: string,
    named: readonly { name: string; zxid: number }[],
    isTakenOver: (zxid: number, found: Stats) => boolean = () => false,
  ): Promise<MeasuredFile[]> => {
    const files: MeasuredFile[] = [];
    for (const { name, zxid } of named) {
      const found = await stat(join(dir, name)).catch(unlessMissing);
      if (found === undefined) continue;
      // After an interrupted SNAP, a file has a name in both directories.
      if (found.nlink > 1 && counted.has(inodeOf(found))) continue;
      counted.add(inodeOf(found));
      const index = name.startsWith('log.') ? await entryAt(join(dir, name.replace('log', 'index'))) : undefined;
      const bytes = bytesOf(found) + (index?.size ?? 0);
      files.push({ zxid, bytes, modified: found.mtimeMs, ...(isTakenOver(zxid, found) && { isTakenOver: true }) });
    }
    return files;
  };
  const withKept = async (
    which: keyof HistoryDirs,
    present: string[],
    select: (all: string[]) => NamedFile[],
  ): Promise<MeasuredFile[]> => {
    const [dir, keptDir] = [dirs[which], keptDirs(dirs)[which]];
    const upTo = await onSnapshotDisk(() => takenOverUpTo(dir));
    const live = await measure(dir, select(present), (zxid) => zxid <= upTo);
    // After a SNAP, such a file has its second name among the moved ones. A copy from another member has none.
    const kept = await measure(keptDir, select(await namesIn(keptDir)), (zxid, { nlink }) => zxid <= upTo && nlink > 1);
    return [...kept, ...live].sort((a, b) => a.zxid - b.zxid);
  };
  const temporary = names.filter((name) => name.startsWith(temporaryPrefix)).map((name) => ({ name, zxid: 0 }));
  return {
    snapshots: await withKept('snapDir', names, snapshotsIn),
    labels: await measure(snapDir, labelFilesIn(names)),
    logs: await withKept('logDir', logNames, logFilesIn),
    asides: await measureAsides(dirs, new Set([...names, ...logNames].sort()), counted),
    temporaryBytes: (await measure(snapDir, temporary)).reduce((sum, { bytes }) => sum + bytes, 0),
    ...(await measureVolumes(dirs)),
  };
}

/** A hard link counts once: for the history (`counted`), or else for the newest directory that has it. */
async function measureAsides(
  dirs: HistoryDirs,
  names: ReadonlySet<string>,
  counted: Set<string>,
): Promise<MeasuredAside[]> {
  const found: { name: string; snap: Stats[]; log: Stats[]; modified: number }[] = [];
  for (const name of [...names].filter((one) => asideName.test(one))) {
    const snap = await filesIn(join(dirs.snapDir, name));
    const log = dirs.logDir === dirs.snapDir ? [] : await filesIn(join(dirs.logDir, name));
    // Not the time of the directory: an interrupted deletion would make it the newest.
    const modified = Math.max(...[...snap, ...log].map(({ mtimeMs }) => mtimeMs));
    if (snap.length + log.length > 0) found.push({ name, snap, log, modified });
  }
  const sizeOf = (files: readonly Stats[]): number => {
    let bytes = 0;
    for (const file of files) {
      if (file.nlink === 1 || !counted.has(inodeOf(file))) bytes += bytesOf(file);
      counted.add(inodeOf(file));
    }
    return bytes;
  };
  const newestFirst = found.sort((a, b) => a.modified - b.modified).reverse();
  return newestFirst.map(({ name, snap, log }) => ({ name, snapBytes: sizeOf(snap), logBytes: sizeOf(log) })).reverse();
}

/** Empty unless `dir` is a directory: an archive or a symbolic link of such a name belongs to the operator. */
async function filesIn(dir: string): Promise<Stats[]> {
  const files: Stats[] = [];
  for (const name of (await isDirectory(dir)) ? await namesIn(dir) : []) {
    const found = await entryAt(join(dir, name));
    if (found?.isFile() === true) files.push(found);
  }
  return files;
}

/** The directory for damaged files: that of an attempt which moved none, or a new one. */
export function damagedName({ snapDir, logDir }: HistoryDirs): string {
  const last = (existsSync(snapDir) ? readdirSync(snapDir, { withFileTypes: true }) : [])
    .flatMap((one) =>
      one.isDirectory() && one.name.startsWith('damaged-') && asideName.test(one.name) ? one.name : [],
    )
    .sort()
    .at(-1);
  const names = [snapDir, logDir].flatMap((dir) => (last === undefined ? [] : new NodeFiles().list(join(dir, last))));
  const isUnused = last !== undefined && snapshotsIn(names).length + logFilesIn(names).length === 0;
  return isUnused ? last : `damaged-${new Date().toISOString().replace(/[:.]/g, '-')}`;
}

export async function removeAside({ snapDir, logDir }: HistoryDirs, name: string): Promise<void> {
  for (const dir of [join(logDir, name), join(snapDir, name)]) {
    if (!(await isDirectory(dir))) continue;
    // A recursive removal of all files at once would occupy every I/O thread.
    for (const file of [...(await namesIn(dir)), '.']) await rm(join(dir, file), { recursive: true });
  }
}

export interface VolumeState extends Volume {
  readonly dir: string;
  readonly usedPercent: number;
  /** Nearly full, or without space for two more snapshots. */
  readonly isLow: boolean;
}

/** The volumes of known size, the most endangered first. */
export function volumeStates({ snapDir, logDir }: HistoryDirs, usage: DiskUsage, treeBytes = 0): VolumeState[] {
  const stateOf = (dir: string, volume: Volume | undefined, needed: number): VolumeState[] => {
    if (volume === undefined || volume.bytes === Infinity) return [];
    const { bytes, freeBytes } = volume;
    const isLow = freeBytes < Math.max(needed, Math.min(bytes * low.share, low.bytes));
    return [{ dir, bytes, freeBytes, isLow, usedPercent: Math.round(100 * (1 - freeBytes / bytes)) }];
  };
  const needed = 2 * Math.max(treeBytes, usage.snapshots.at(-1)?.bytes ?? 0) - usage.temporaryBytes;
  return [...stateOf(snapDir, usage.snapVolume, needed), ...stateOf(logDir, usage.logVolume, 0)].sort(
    (a, b) => Number(b.isLow) - Number(a.isLow) || b.usedPercent - a.usedPercent,
  );
}
