// The file `newestLog` lists the files of the history, one path per line, with the newest log last. Without it, a
// server would not notice a deleted or moved file, and would start from an older state. Apache does not update the
// list, so an entry counts only while no newer snapshot covers it.

import { decodeText, encodeText } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { logFilesIn, logsAfter, snapshotsIn } from './file-names.ts';
import type { NamedFile } from './file-names.ts';
import { logHeaderBytes } from './log-codec.ts';
import type { Files, HistoryDirs } from './files.ts';
import { RecoveryRefused } from './recovery-refused.ts';
import { orRepair } from './log-faults.ts';

export const newestLogFile = 'newestLog';
/** A newer list in the log directory. It replaces `newestLog` until that file has caught up. */
export const pendingFile = 'newestLog.pending';

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
export const newestLogContent = (...paths: readonly string[]): Uint8Array => encodeText(`${paths.join('\n')}\n`);

/** `paths` without the logs that none of the snapshots among `names` needs. */
export function withoutPurged(paths: readonly string[], names: readonly string[]): string[] {
  const logs = logFilesIn(paths.map(nameOf));
  const [oldest] = snapshotsIn(names);
  const purged = new Set(logs.slice(0, oldest ? -logsAfter(logs, oldest.zxid).length : 0).map(({ name }) => name));
  return paths.filter((path) => !purged.has(nameOf(path)));
}

/** Records the newest snapshot and the logs in the `newestLog` file. All of them must be durable. */
export function recordHistory(files: Files, { snapDir, logDir }: HistoryDirs): void {
  const snapshot = snapshotsIn(files.list(snapDir)).at(-1);
  if (snapshot === undefined) return;
  const logs = logFilesIn(files.list(logDir));
  if (snapshot.zxid === 0 && logs.length === 0) return;
  const paths = [`${snapDir}/${snapshot.name}`, ...logs.map(({ name }) => `${logDir}/${name}`)];
  const hasPending = files.list(logDir).includes(pendingFile);
  if (hasPending || paths.join() !== listedPaths(files, { snapDir, logDir }).join())
    files.writeDurably(`${snapDir}/${newestLogFile}`, newestLogContent(...paths));
  if (hasPending) files.remove(`${logDir}/${pendingFile}`);
}

/** The snapshot named in the `newestLog` file, if its zxid is after `loaded`. */
export const newerSnapshot = (files: Files, dirs: HistoryDirs, loaded: Zxid): NamedFile | undefined =>
  snapshotsIn(listedPaths(files, dirs).map(nameOf)).find(({ zxid }) => zxid > loaded);

/** The logs named in `newestLog` that are not `present` and may have held transactions after snapshot `loaded`. */
export function missingLogs(files: Files, dirs: HistoryDirs, loaded: Zxid, present: readonly NamedFile[]): NamedFile[] {
  const names = new Set(present.map(({ name }) => name));
  const all = logFilesIn([...new Set([...listedPaths(files, dirs).map(nameOf), ...names])]);
  return logsAfter(all, (loaded + 1) as Zxid).filter(({ name }) => !names.has(name));
}

/** Call before deleting logs on purpose, so that a start after a crash does not report them as lost. */
export function forgetNewestLog(files: Files, dirs: HistoryDirs): void {
  for (const file of newestLogFiles(files, dirs)) files.remove(file);
}

/** The paths of the lists that exist. The last one is in force. */
export const newestLogFiles = (files: Files, { snapDir, logDir }: HistoryDirs): string[] => [
  ...(files.list(snapDir).includes(newestLogFile) ? [`${snapDir}/${newestLogFile}`] : []),
  ...(files.list(logDir).includes(pendingFile) ? [`${logDir}/${pendingFile}`] : []),
];

export const isListed = (files: Files, dirs: HistoryDirs, path: string): boolean =>
  listedPaths(files, dirs).map(nameOf).includes(nameOf(path));

/** Compares `path` with the newest log on record, by file name only: the directory may have changed. */
export const isNewestLog = (files: Files, dirs: HistoryDirs, path: string): boolean =>
  readNewestLog(files, dirs).endsWith(path.slice(path.lastIndexOf('/')));

/** Path of the newest log on record; empty if there is none. */
const readNewestLog = (files: Files, dirs: HistoryDirs): string => listedPaths(files, dirs).at(-1) ?? '';

export function listedPaths(files: Files, dirs: HistoryDirs): string[] {
  const file = newestLogFiles(files, dirs).at(-1);
  if (file === undefined) return [];
  const text = files.read(file, 0, files.size(file));
  return decodeText(text, 0, text.length)
    .split(/\s*\n/)
    .filter((line) => line !== '');
}

/** Throws RecoveryRefused if the newest listed log starts after `last` and is missing, with no later log in its place. */
export function checkNewestLog(files: Files, dirs: HistoryDirs, last: Zxid): void {
  const { logDir } = dirs;
  const path = readNewestLog(files, dirs);
  const at = path.lastIndexOf('/');
  const [dir, name] = [path.slice(0, at), path.slice(at + 1)];
  const [expected] = logFilesIn([name]);
  if (expected === undefined || expected.zxid <= last) return;
  const standsIn = (log: NamedFile): boolean =>
    log.zxid === expected.zxid || (log.zxid > expected.zxid && files.size(`${logDir}/${log.name}`) > logHeaderBytes);
  const logs = logFilesIn(files.list(logDir));
  if (logs.some(standsIn)) return;
  if (dir !== logDir && files.list(dir).includes(name)) {
    throw new RecoveryRefused({
      file: path,
      problem: `the newest transactions of this server are here, in a file outside the configured log directory ${logDir}`,
      lostFrom: expected.zxid,
      advice: 'set dataLogDir as it was, or move the log files to the new directory',
    });
  }
  const mayBeUnmounted = logs.length === 0 && logDir !== dirs.snapDir;
  const gone = 'the newest transaction log of this server is gone';
  throw new RecoveryRefused({
    file: path,
    isDamage: true,
    problem: mayBeUnmounted
      ? `${gone}, and ${logDir} has no other, so the volume of dataLogDir may not be mounted`
      : gone,
    lostFrom: expected.zxid,
    advice: `${mayBeUnmounted ? 'mount the volume that holds the logs' : 'put the file back'}, ${orRepair}`,
  });
}
