// Recovery at startup: loads the newest readable snapshot, then replays the later transactions from the log. A fault has
// one of three outcomes:
//
// - It is passed over with a note, if nothing durable is lost: a torn tail, or an unreadable snapshot that the log
//   replaces.
// - It is returned as `missingFile`, if a file is gone although the zxids show no gap. A member can then get the history
//   from its leader. With `needsAllFiles`, this refuses the start too.
// - Otherwise it refuses the start, with the cause, the possible loss and advice.
//
// A refused start changes nothing on disk; a successful one makes every file that it used durable.

import { formatZxid, zxidZero } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { logFilesIn, logsAfter, snapshotsIn } from './file-names.ts';
import type { NamedFile } from './file-names.ts';
import type { Files, HistoryDirs } from './files.ts';
import { loadNewestSnapshot } from './load-snapshot.ts';
import * as faults from './log-faults.ts';
import { LogReplay, hasRecords } from './log-replay.ts';
import { checkNewestLog, missingLogs, newerSnapshot } from './newest-log.ts';
import { RecoveryRefused } from './recovery-refused.ts';
import type { RefusalFacts } from './recovery-refused.ts';
import type { RecoveryContext, RecoveryOptions, RecoveryResult, RecoveryTarget } from './recovery-types.ts';
import { Repairs } from './repairs.ts';

/** Restores the state of a data directory. Throws RecoveryRefused, or the error of a failing disk. */
export function recover<T extends RecoveryTarget>(
  files: Files,
  options: RecoveryOptions,
  makeTarget: () => T,
): RecoveryResult<T> {
  const repairs = new Repairs(files, options);

  // 1. List the files.
  checkDirs(files, options);
  const logs = logFilesIn(files.list(options.logDir));
  const snapshots = snapshotsIn(files.list(options.snapDir));

  // 2. Load the newest snapshot that can be read, and remember the newer ones that cannot.
  const search = loadNewestSnapshot({ files, options, repairs }, snapshots, makeTarget);
  const { loaded, skipped: unreadableSnapshots, diskFailed } = search;
  // A read error may be temporary, so after one, no refusal counts as damage.
  const damage = (facts: RefusalFacts): RecoveryRefused => new RecoveryRefused({ ...facts, isDamage: !diskFailed });
  const context: RecoveryContext = { files, options, repairs, damage };
  if (loaded === undefined) checkStartFromNothing(context, unreadableSnapshots, logs);
  const snapshot = loaded?.snapshot;
  const target = loaded?.target ?? makeTarget();
  const from = snapshot?.zxid ?? zxidZero;

  // 3. Consult `newestLog`, the server's record of the files that it has written. Its last log must exist. If its
  //    snapshot is newer than the loaded one, that snapshot is lost: it has been deleted, or is among the unreadable.
  checkNewestLog(files, options, from);
  const lostSnapshot = newerSnapshot(files, options, from);

  // 4. Replay the logs. They replace a snapshot that was not loaded if they reach its zxid, so the replay watches for those.
  const snapshotsToReach = [...unreadableSnapshots];
  if (lostSnapshot !== undefined) snapshotsToReach.push(lostSnapshot);
  const replay = new LogReplay(context, target, from, snapshotsToReach);
  replay.run(logsAfter(logs, from));

  // 5. Check that the logs have replaced each unreadable snapshot, and that no recorded file is missing.
  checkLogReaches(context, unreadableSnapshots, replay);
  const missingFile = missingFileOf(context, from, lostSnapshot, logs, replay);
  if (missingFile !== undefined && options.needsAllFiles === true) throw damage(faults.missing(missingFile));

  // 6. Only now change the disk.
  if (snapshot !== undefined && unreadableSnapshots.length === 0) retireCoveredLogs(context, snapshot, logs, replay);
  const isComplete = missingFile === undefined;
  options.beforeRepairs?.(files);
  if (options.readOnly !== true) repairs.settle(isComplete);

  return {
    missingFile,
    target,
    lastZxid: replay.last,
    snapshotFile: snapshot?.name,
    snapshotZxid: snapshot?.zxid,
    replayed: replay.count,
    notes: repairs.notes,
  };
}

/** A file in the wrong directory means that dataDir or dataLogDir has changed since it was written. */
function checkDirs(files: Files, { snapDir, logDir }: HistoryDirs): void {
  if (snapDir === logDir) return;
  const strayLog = logFilesIn(files.list(snapDir)).at(0);
  const straySnapshot = snapshotsIn(files.list(logDir)).at(0);
  const advice =
    'set dataDir and dataLogDir as they were when the data was written, or move the file to the other directory';
  if (strayLog !== undefined) {
    const problem = 'a transaction log is in the snapshot directory';
    throw new RecoveryRefused({ file: `${snapDir}/${strayLog.name}`, problem, advice });
  }
  if (straySnapshot !== undefined) {
    const problem = 'a snapshot is in the log directory';
    throw new RecoveryRefused({ file: `${logDir}/${straySnapshot.name}`, problem, advice });
  }
}

/** No snapshot was loaded. That is fine for a new directory, but a log alone may lack its beginning. */
function checkStartFromNothing(
  context: RecoveryContext,
  unreadable: readonly NamedFile[],
  logs: readonly NamedFile[],
): void {
  const { options, repairs, damage } = context;
  if (unreadable.length > 0) {
    throw damage({
      file: `${options.snapDir}/${unreadable[0].name}`,
      problem: `none of the ${unreadable.length} snapshots can be read: ${repairs.notes.join('; ')}`,
      advice:
        'restore a snapshot from a backup, or empty this directory and let the server fetch its data from the ensemble',
    });
  }
  if (options.trustEmptySnapshot === true) return;
  const holding = logs.find((log) => hasRecords(context, log));
  if (holding === undefined) return;
  throw new RecoveryRefused({
    file: `${options.logDir}/${holding.name}`,
    problem: 'there are transactions but no snapshot to replay them on',
    advice: 'restore the snapshots, or set snapshot.trust.empty=true when the log is known to hold everything',
  });
}

/** Skipping an unreadable snapshot loses nothing only if the replayed log contains its zxid. */
function checkLogReaches(
  { options, damage }: RecoveryContext,
  unreadable: readonly NamedFile[],
  replay: LogReplay,
): void {
  const missing = unreadable.find((snapshot) => !replay.hasReached(snapshot));
  if (missing === undefined) return;
  throw damage({
    file: `${options.snapDir}/${missing.name}`,
    lostFrom: (replay.last + 1) as Zxid,
    problem: `the snapshot cannot be read, and the log does not lead from an older one through ${formatZxid(missing.zxid)}`,
    advice: 'restore it from a backup, or empty this directory and let the server fetch its data from the ensemble',
  });
}

/** The path of a recorded snapshot or log that is gone or empty, and that the other files do not replace. */
function missingFileOf(
  { files, options }: RecoveryContext,
  from: Zxid,
  lostSnapshot: NamedFile | undefined,
  logs: readonly NamedFile[],
  replay: LogReplay,
): string | undefined {
  const present = logs.filter((log) => !replay.emptyLogs.has(log));
  const lostLog = missingLogs(files, options, from, present).at(0);
  if (lostSnapshot !== undefined && !replay.hasReached(lostSnapshot)) {
    return `${options.snapDir}/${lostSnapshot.name}`;
  }
  return lostLog && `${options.logDir}/${lostLog.name}`;
}

/**
 * Removes logs that end before a snapshot received from a leader. New records start after the snapshot, so the old
 * files would later look like a gap.
 */
function retireCoveredLogs(
  { options, repairs }: RecoveryContext,
  snapshot: NamedFile,
  logs: readonly NamedFile[],
  { count, lastInLog }: LogReplay,
): void {
  const endBeforeSnapshot = count === 0 && lastInLog !== zxidZero && lastInLog < snapshot.zxid;
  if (!endBeforeSnapshot) return;
  const why = `ends before the snapshot ${snapshot.name}, which covers all of its transactions`;
  for (const { name } of [...logs].reverse()) repairs.remove(`${options.logDir}/${name}`, why);
}
