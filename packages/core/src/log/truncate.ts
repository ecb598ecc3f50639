// Truncates the history on disk for a TRUNC. Later files are removed newest first, then the tail of the last log, so
// that a crash at any point leaves a history without gaps.

import type { Zxid } from '@corral/protocol';
import { logFilesIn, newestFirst, snapshotsIn } from './file-names.ts';
import type { Files, HistoryDirs } from './files.ts';
import { cutKept } from './kept-history.ts';
import { logHeaderBytes } from './log-codec.ts';
import { cutLog, findCut } from './log-cut.ts';
import { forgetNewestLog } from './newest-log.ts';
import { keepAside, keepTail } from './keep-aside.ts';
import type { Aside } from './keep-aside.ts';

/**
 * Durably removes all transactions after `zxid`, which need not be in the history. The caller must reload the state to
 * learn the new last zxid.
 *
 * Does nothing if earlier transactions would be lost too: when there is no snapshot at or before `zxid`, or when a
 * later snapshot, such as one from a leader, is their only copy.
 */
export function truncateHistory(files: Files, { snapDir, logDir }: HistoryDirs, zxid: Zxid, aside?: Aside): void {
  const snapshots = snapshotsIn(files.list(snapDir));
  if (!snapshots.some((snapshot) => snapshot.zxid <= zxid)) return;
  const logs = logFilesIn(files.list(logDir));
  const holding = logs.filter((log) => log.zxid <= zxid).at(-1);
  const cut = holding && findCut(files, `${logDir}/${holding.name}`, zxid);
  const isExact = cut?.last === zxid || snapshots.some((snapshot) => snapshot.zxid === zxid);
  const cutsSnapshot = snapshots.some((snapshot) => snapshot.zxid > zxid);
  if (!isExact && cutsSnapshot) return;
  if (aside?.isTail === true && !cutsSnapshot) keepTail(files, { snapDir, logDir }, aside.name, zxid, cut?.offset);
  else if (aside !== undefined) keepAside(files, { snapDir, logDir }, aside);
  cutKept(files, { snapDir, logDir }, zxid);
  forgetNewestLog(files, { snapDir, logDir });
  const beyond = newestFirst({ snapDir, logDir }, snapshots, logs).filter((file) => file.zxid > zxid);
  for (const { dir, name } of beyond) files.remove(`${dir}/${name}`);
  if (cut === undefined) return;
  // Remove a log without records, because the next log may need its name.
  if (cut.offset <= logHeaderBytes) files.remove(cut.path);
  else cutLog(files, cut.path, cut.offset);
}
