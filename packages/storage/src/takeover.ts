// The snapshots and logs from before a takeover. ZooKeeper would have kept them, so only the operator deletes them.
//
// `takeover/upTo` in the snapshot and the log directory holds the highest zxid in their names. They stay in place while
// the history continues them. After that, a recovery of Apache would replay across the gap, so whatever removes one of
// them moves it to `takeover/version-2` instead. That makes `takeover` a data directory of its own.

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isOwnLog, listedPaths, logFilesIn, logHeaderBytes, rosterFile, snapshotsIn } from '@corral/core/storage';
import type { Files, HistoryDirs, NamedFile } from '@corral/core';
import { errorCode } from '@corral/platform';
import { adler32, encodeText } from '@corral/protocol';

export const takeoverDir = (dir: string): string => join(dir, 'takeover');
export const movedDir = (dir: string): string => join(takeoverDir(dir), 'version-2');
export const recordOf = (dir: string): string => join(takeoverDir(dir), 'upTo');

export const eachDir = ({ snapDir, logDir }: HistoryDirs): string[] => [...new Set([snapDir, logDir])];
export const dataFilesIn = (names: readonly string[]): NamedFile[] => [...snapshotsIn(names), ...logFilesIn(names)];

/** Values of a record that no zxid is within, and that every zxid is within. */
const [none, damaged] = [-1, Infinity];

function recordText(zxid: number): string {
  const hex = encodeText(zxid.toString(16));
  return `${zxid.toString(16)} ${adler32(hex, 0, hex.length).toString(16)}\n`;
}

function parseRecord(text: string): number {
  const zxid = Number.parseInt(text, 16);
  return zxid >= 0 && text === recordText(zxid) ? zxid : damaged;
}

const unreadRecord = (error: unknown): number => (errorCode(error) === 'ENOENT' ? none : damaged);

/** The files in `dir` whose names have at most this zxid are from before a takeover. */
export const takenOverUpTo = (dir: string): Promise<number> =>
  readFile(recordOf(dir), 'utf8').then(parseRecord, unreadRecord);

export function takenOverUpToSync(dir: string): number {
  try {
    return parseRecord(readFileSync(recordOf(dir), 'utf8'));
  } catch (error) {
    return unreadRecord(error);
  }
}

/** Where `file` must go instead of being deleted, if anywhere. `upTo` is the record of its directory. */
export function placeFor(file: string, upTo: number): string | undefined {
  if (!dataFilesIn([basename(file)]).some(({ zxid }) => zxid <= upTo)) return undefined;
  const wanted = join(movedDir(dirname(file)), basename(file));
  let free = wanted;
  // An earlier takeover may have had another history, with the same names.
  for (let count = 2; existsSync(free); count++) free = `${wanted}-${count}`;
  return free;
}

/** True if the newest files are not known to be Corral's. Apache neither updates `newestLog` nor ends a log as we do. */
export function isTakeover(files: Files, dirs: HistoryDirs): boolean {
  const listed = dataFilesIn(listedPaths(files, dirs).map((path) => basename(path)));
  const known = listed.reduce<number>((last, { zxid }) => Math.max(last, zxid), none);
  const logs = logFilesIn(files.list(dirs.logDir));
  const isForeign = (path: string): boolean => files.size(path) > logHeaderBytes && !isOwnLog(files, path);
  if (logs.length > 0) return logs.some(({ name, zxid }) => zxid > known && isForeign(join(dirs.logDir, name)));
  // A single snapshot is what a restore leaves, and holds nothing but the present tree.
  const names = files.list(dirs.snapDir);
  return known === none && !names.includes(rosterFile) && snapshotsIn(names).length > 1;
}

/**
 * Call it at each start, before any file changes. Until then the files show a takeover themselves, so a crash loses nothing.
 * A damaged or missing record is replaced by one for all present files.
 */
export function recordTakeover(files: Files, dirs: HistoryDirs): void {
  const records = eachDir(dirs)
    .filter((dir) => existsSync(takeoverDir(dir)))
    .map(takenOverUpToSync);
  const isNew = isTakeover(files, dirs) || records.includes(none);
  if (!isNew && records.length === 0) return;
  const present = eachDir(dirs).flatMap((dir) => dataFilesIn(files.list(dir)));
  const newest = present.reduce<number>((last, { zxid }) => Math.max(last, zxid), 0);
  // If the history was replaced by one with lower zxids, its future files must not count.
  const upTo = isNew ? newest : Math.min(newest, Math.max(...records));
  for (const dir of eachDir(dirs).filter((one) => takenOverUpToSync(one) !== upTo)) {
    // A move is due when the disk is full, and a directory needs space.
    files.makeDir(movedDir(dir));
    files.writeDurably(recordOf(dir), encodeText(recordText(upTo)));
  }
}

/** From now on, the files that are still in place are ordinary history. */
export function releaseTakeover(dirs: HistoryDirs): void {
  for (const dir of eachDir(dirs)) rmSync(recordOf(dir), { force: true });
}
