// The snapshots and logs from before a SNAP, in the subdirectory `history`. They serve reads of the past. No recovery
// looks there: ours would find a gap, and Apache's would replay across it.
//
// They hold only transactions that the present state includes. Whatever replaces or shortens that state cuts them first.

import { decodeText, encodeText } from '@corral/protocol';
import { reaching } from './disk-plan.ts';
import { logFilesIn, newestFirst, snapshotsIn } from './file-names.ts';
import { linkOrCopy, unlessFull } from './files.ts';
import type { Files, HistoryDirs } from './files.ts';
import { logEndBytes } from './log-codec.ts';
import { cutLog, findCut } from './log-cut.ts';

/** Holds a zxid that no kept log exceeds, so that a start or a TRUNC need not read them. */
const boundFile = 'upTo';
const partialFile = '.tmp-log';

export const keptDirs = ({ snapDir, logDir }: HistoryDirs): HistoryDirs => ({
  snapDir: `${snapDir}/history`,
  logDir: `${logDir}/history`,
});

/**
 * Keeps the history up to `shared` (Infinity for all of it). Call it before the snapshot `zxid` is written, because a
 * start on that snapshot removes the logs.
 */
export function keepHistory(files: Files, dirs: HistoryDirs, zxid: number, shared: number): void {
  const [kept, upTo] = [keptDirs(dirs), Math.min(zxid, shared)];
  cutKept(files, dirs, upTo);
  if (upTo <= 0) return;
  const allLogs = logFilesIn(files.list(dirs.logDir));
  const logs = allLogs.filter((log) => log.zxid <= upTo);
  // An interrupted SNAP leaves older snapshots without their logs, and those may hold uncommitted transactions.
  const snapshots = reaching(snapshotsIn(files.list(dirs.snapDir)), allLogs.at(0)?.zxid);
  const link = (from: string, dir: string, name: string): boolean => {
    discard(files, dir, name);
    // Copying gigabytes would block the server. Backfill fetches them afterward.
    if (files.hardLink !== undefined) return files.hardLink(from, `${dir}/${name}`);
    linkOrCopy(files, from, `${dir}/${name}`);
    return true;
  };
  unlessFull(() => {
    extendKept(files, dirs, upTo);
    for (const { name } of snapshots.filter((snapshot) => snapshot.zxid <= upTo))
      link(`${dirs.snapDir}/${name}`, kept.snapDir, name);
    const last = shared === Infinity ? undefined : logs.pop();
    for (const { name } of logs) link(`${dirs.logDir}/${name}`, kept.logDir, name);
    if (last === undefined) return;
    const partial = `${kept.logDir}/${partialFile}`;
    if (link(`${dirs.logDir}/${last.name}`, kept.logDir, partialFile) && cutAfter(files, partial, upTo))
      files.rename(partial, `${kept.logDir}/${last.name}`);
  });
  discard(files, kept.logDir, partialFile);
}

/** Prepares the directories for files with transactions up to `zxid`. */
export function extendKept(files: Files, dirs: HistoryDirs, zxid: number): void {
  const { snapDir, logDir } = keptDirs(dirs);
  files.makeDir(snapDir);
  files.makeDir(logDir);
  if (logFilesIn(files.list(logDir)).length === 0 || boundOf(files, logDir) < zxid) setBound(files, logDir, zxid);
}

/** Durably removes the kept transactions and snapshots after `zxid`. */
export function cutKept(files: Files, dirs: HistoryDirs, zxid: number): void {
  const kept = keptDirs(dirs);
  const logs = logFilesIn(files.list(kept.logDir));
  for (const file of newestFirst(kept, snapshotsIn(files.list(kept.snapDir)), logs))
    if (file.zxid > zxid) files.remove(`${file.dir}/${file.name}`);
  const last = logs.findLast((log) => log.zxid <= zxid);
  if (last === undefined || boundOf(files, kept.logDir) <= zxid) return;
  cutAfter(files, `${kept.logDir}/${last.name}`, zxid);
  unlessFull(() => setBound(files, kept.logDir, zxid));
}

/** Returns false if it removed the log instead: no record is left, or there is no space for the shorter copy. */
function cutAfter(files: Files, path: string, zxid: number): boolean {
  const { offset, last } = findCut(files, path, zxid);
  if (last !== undefined && (offset + logEndBytes >= files.size(path) || unlessFull(() => cutLog(files, path, offset))))
    return true;
  files.remove(path);
  return false;
}

function boundOf(files: Files, dir: string): number {
  if (!files.list(dir).includes(boundFile)) return Infinity;
  const bytes = files.read(`${dir}/${boundFile}`, 0, 32);
  return Number(/^\d+\n$/.exec(decodeText(bytes, 0, bytes.length))?.[0] ?? Infinity);
}

const setBound = (files: Files, dir: string, zxid: number): void =>
  files.writeDurably(`${dir}/${boundFile}`, encodeText(`${zxid}\n`));

function discard(files: Files, dir: string, name: string): void {
  if (files.list(dir).includes(name)) files.remove(`${dir}/${name}`);
}
