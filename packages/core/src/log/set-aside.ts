// Handles a damaged history of a member: sets the files aside, keeps the promise, and records that this server has no
// vote until it has the history of a leader. Nothing is deleted: the files are moved to a directory beside them, on the
// same disk.
//
// The epoch file records the progress. First it says, durably, that the history counts for nothing; then the files are
// moved one by one; then it says that this is done. After an interruption, the next start continues at the same step,
// and in no state between is a part of the history taken for the whole.

import { epochOf } from '@corral/protocol';
import type { Epoch } from '@corral/protocol';
import { epochMarks, readEpochCopy, readEpochFile, writeEpochFile } from './epoch-files.ts';
import { logFilesIn, snapshotsIn } from './file-names.ts';
import type { Files, HistoryDirs } from './files.ts';
import { forgetNewestLog } from './newest-log.ts';
import { RecoveryRefused } from './recovery-refused.ts';

/** Moves the history into the directory `name` and takes this server's vote from it. */
export function setAside(files: Files, dirs: HistoryDirs, name: string): void {
  const { snapDir } = dirs;
  const free = directoriesAside(files, dirs, name);
  const promise = highestPromise(files, dirs);
  const present = files.list(snapDir);
  for (const file of ['acceptedEpoch', 'currentEpoch'].filter((file) => present.includes(file))) {
    files.writeDurably(
      `${snapDir}/${free}/${file}`,
      files.read(`${snapDir}/${file}`, 0, files.size(`${snapDir}/${file}`)),
    );
  }
  writeEpochFile(files, snapDir, 'acceptedEpoch', promise);
  writeEpochFile(files, snapDir, 'currentEpoch', epochMarks.isBeingSetAside);
  move(files, dirs, free);
}

/** Ends what was interrupted. Returns whether there was anything to end. */
export function finishSettingAside(files: Files, dirs: HistoryDirs, name: string): boolean {
  if (currentOf(files, dirs.snapDir) !== epochMarks.isBeingSetAside) return false;
  const free = directoriesAside(files, dirs, name);
  move(files, dirs, free);
  return true;
}

/** Whether this server has no history of its own: it was set aside, and no leader has given it another one yet. */
export const isSetAside = (files: Files, snapDir: string): boolean => (currentOf(files, snapDir) ?? 0) < 0;

function move(files: Files, dirs: HistoryDirs, name: string): void {
  const { snapDir, logDir } = dirs;
  forgetNewestLog(files, dirs);
  for (const log of logFilesIn(files.list(logDir)))
    files.rename(`${logDir}/${log.name}`, `${logDir}/${name}/${log.name}`);
  for (const snapshot of snapshotsIn(files.list(snapDir)))
    files.rename(`${snapDir}/${snapshot.name}`, `${snapDir}/${name}/${snapshot.name}`);
  writeEpochFile(files, snapDir, 'currentEpoch', epochMarks.isSetAside);
}

/** Makes directories of this name beside the history, or of a similar one: one that is in use has files of the same names. */
export function directoriesAside(files: Files, { snapDir, logDir }: HistoryDirs, name: string): string {
  const isFree = (candidate: string): boolean =>
    files.list(`${snapDir}/${candidate}`).length === 0 && files.list(`${logDir}/${candidate}`).length === 0;
  let free = name;
  for (let count = 2; !isFree(free); count++) free = `${name}-${count}`;
  files.makeDir(`${snapDir}/${free}`);
  if (logDir !== snapDir) files.makeDir(`${logDir}/${free}`);
  return free;
}

/** The lowest epoch that this server may have promised, according to its disk. */
function highestPromise(files: Files, { snapDir, logDir }: HistoryDirs): Epoch {
  const names = [...snapshotsIn(files.list(snapDir)), ...logFilesIn(files.list(logDir))];
  const known = [
    readEpochCopy(files, snapDir, 'acceptedEpoch'),
    readable(files, snapDir, 'acceptedEpoch'),
    readable(files, snapDir, 'currentEpoch'),
  ];
  return Math.max(0, ...known.map((epoch) => epoch ?? 0), ...names.map(({ zxid }) => epochOf(zxid))) as Epoch;
}

const currentOf = (files: Files, dir: string): number | undefined => readable(files, dir, 'currentEpoch');

function readable(files: Files, dir: string, name: 'acceptedEpoch' | 'currentEpoch'): number | undefined {
  try {
    return readEpochFile(files, dir, name);
  } catch (error) {
    if (error instanceof RecoveryRefused) return undefined;
    throw error;
  }
}
