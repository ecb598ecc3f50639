// Saves what a TRUNC or SNAP is about to remove. It runs before the first change, so that no crash loses a file.

import { beginsWith } from '../base/beginning.ts';
import type { Fork } from '../base/beginning.ts';
import { logFileName, logFilesIn, logsAfter, snapshotsIn } from './file-names.ts';
import { linkOrCopy } from './files.ts';
import type { Files, HistoryDirs } from './files.ts';
import { logEndBytes, logFileHeader, logHeaderBytes } from './log-codec.ts';
import { findCut } from './log-cut.ts';
import { LogScanner, logSourceOf } from './log-scanner.ts';
import type { LogSource } from './log-scanner.ts';

/** The directory for the history that a TRUNC or SNAP replaces. */
export interface Aside {
  readonly name: string;
  /** The history may be wrong or have gaps. All of its files are set aside. */
  readonly isSuspect: boolean;
  /** For a TRUNC: none of the removed transactions is known to be committed. */
  readonly isTail?: boolean;
  /** For a SNAP: the snapshot includes this transaction, and no later one here is known to be committed. */
  readonly fork?: Fork;
}

/** A file of the history, or with `bytes` a new one. */
interface Saved {
  readonly dir: string;
  readonly name: string;
  readonly bytes?: Uint8Array;
}

const chunkBytes = 1 << 20;
/** A longer tail stays in its log file, because it would be copied through memory. */
const tailBytesMax = 128 << 20;

/**
 * Saves only the tail if the log proves that the leader has everything before it, and otherwise the whole history.
 * Returns the zxid up to which that is proved, or -1.
 */
export function keepBeforeSnap(files: Files, dirs: HistoryDirs, aside: Aside): number {
  const { name, fork } = aside;
  const offset = fork && tailOffset(files, dirs, fork);
  if (fork === undefined || offset === undefined) {
    keepAside(files, dirs, aside);
    return -1;
  }
  keepTail(files, dirs, name, fork.zxid, offset);
  return fork.zxid;
}

/** The end of the fork's record in its log. Undefined if no record matches, or if a snapshot has later transactions. */
function tailOffset(files: Files, { snapDir, logDir }: HistoryDirs, { zxid, beginning }: Fork): number | undefined {
  if (snapshotsIn(files.list(snapDir)).some((snapshot) => snapshot.zxid > zxid)) return undefined;
  const name = logFilesIn(files.list(logDir)).findLast((log) => log.zxid <= zxid)?.name;
  if (name === undefined) return undefined;
  const { lastOffset } = findCut(files, `${logDir}/${name}`, zxid);
  const record = new LogScanner(sourceOf(files, { dir: logDir, name }), lastOffset).next();
  if (record === undefined) return undefined;
  const payload = record.bytes.subarray(record.start, record.payloadEnd);
  return beginsWith({ payload }, beginning) ? record.end : undefined;
}

/** Saves a history on which a server can start. The second newest snapshot is in case the newest is unreadable. */
export function keepAside(files: Files, dirs: HistoryDirs, { name, isSuspect }: Aside): void {
  const snapshots = snapshotsIn(files.list(dirs.snapDir)).slice(isSuspect ? 0 : -2);
  const all = logFilesIn(files.list(dirs.logDir));
  const logs = isSuspect || snapshots.length === 0 ? all : logsAfter(all, snapshots[0].zxid);
  save(files, dirs, name, [
    ...snapshots.map((file) => ({ dir: dirs.snapDir, name: file.name })),
    ...logs.map((file) => ({ dir: dirs.logDir, name: file.name })),
  ]);
}

/** Saves the records after `zxid` as logs. They begin at `offset` in the last log that starts at or before `zxid`. */
export function keepTail(files: Files, dirs: HistoryDirs, name: string, zxid: number, offset = 0): void {
  const logs = logFilesIn(files.list(dirs.logDir)).map((log) => ({ ...log, dir: dirs.logDir }));
  const holding = logs.findLast((log) => log.zxid <= zxid);
  save(files, dirs, name, [
    ...(holding ? tailOf(files, holding, offset) : []),
    ...logs.filter((log) => log.zxid > zxid),
  ]);
}

function tailOf(files: Files, log: Saved, offset: number): Saved[] {
  const source = sourceOf(files, log);
  const scanner = new LogScanner(source, offset);
  const first = scanner.next();
  while (scanner.next() !== undefined);
  const length = scanner.ending.offset - offset;
  if (length > tailBytesMax || scanner.ending.kind === 'damaged') return [log];
  if (first === undefined) return [];
  const bytes = new Uint8Array(logHeaderBytes + length + logEndBytes);
  bytes.set(logFileHeader());
  bytes.set(source.read(offset, length), logHeaderBytes);
  return [{ dir: log.dir, name: logFileName(first.zxid), bytes }];
}

function save(files: Files, dirs: HistoryDirs, wanted: string, saved: readonly Saved[]): void {
  const aside = directoriesAside(files, dirs, wanted, saved);
  for (const { dir, name, bytes } of saved) {
    const path = `${dir}/${aside}/${name}`;
    if (bytes !== undefined) files.writeDurably(path, bytes);
    else if (!files.list(`${dir}/${aside}`).includes(name)) linkOrCopy(files, `${dir}/${name}`, path);
    else {
      // The earlier attempt may have ended before its sync.
      files.sync(path);
      files.syncDir(`${dir}/${aside}`);
    }
  }
}

/**
 * Creates the subdirectory `wanted` in snapDir and logDir, and returns its name. That has a numeric suffix if the
 * directory holds other snapshots or logs than `saved`, so a retry reuses it.
 */
export function directoriesAside(
  files: Files,
  dirs: HistoryDirs,
  wanted: string,
  saved: readonly Saved[] = [],
): string {
  const parents = [...new Set([dirs.snapDir, dirs.logDir])];
  const isFree = (dir: string): boolean =>
    [...snapshotsIn(files.list(dir)), ...logFilesIn(files.list(dir))].every(({ name }) =>
      saved.some((one) => one.name === name && isSame(sourceOf(files, one), sourceOf(files, { dir, name }))),
    );
  let free = wanted;
  for (let count = 2; !parents.every((dir) => isFree(`${dir}/${free}`)); count++) free = `${wanted}-${count}`;
  for (const dir of parents) files.makeDir(`${dir}/${free}`);
  return free;
}

const sourceOf = (files: Files, { dir, name, bytes }: Saved): LogSource =>
  bytes === undefined
    ? logSourceOf(files, `${dir}/${name}`)
    : { size: bytes.length, read: (at, length) => bytes.subarray(at, at + length) };

function isSame(one: LogSource, other: LogSource): boolean {
  if (one.size !== other.size) return false;
  for (let at = 0; at < one.size; at += chunkBytes) {
    const [a, b] = [one.read(at, chunkBytes), other.read(at, chunkBytes)];
    for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  }
  return true;
}
