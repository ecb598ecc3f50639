// Moves the damaged history of a member into a subdirectory. Nothing is deleted. The server keeps its accepted epoch,
// and does not vote until a leader has synchronized it.
//
// currentEpoch records the progress: it is marked before the first file moves, and again after the last. A start after
// a crash finishes the move, so a partial history is never mistaken for a complete one.

import { epochOf } from '@corral/protocol';
import type { Epoch } from '@corral/protocol';
import { epochMarks, markNoVote, readEpochCopy, readEpochFile, writeEpochFile } from './epoch-files.ts';
import { logFilesIn, snapshotsIn } from './file-names.ts';
import type { Files, HistoryDirs } from './files.ts';
import { directoriesAside } from './keep-aside.ts';
import { forgetNewestLog } from './newest-log.ts';
import { RecoveryRefused } from './recovery-refused.ts';

/** Moves the history into the subdirectory `name`, and marks this server as unable to vote. */
export function setAside(files: Files, dirs: HistoryDirs, name: string): void {
  const { snapDir } = dirs;
  const free = directoriesAside(files, dirs, name);
  const promise = highestEpoch(files, dirs);
  const present = files.list(snapDir);
  for (const file of ['acceptedEpoch', 'currentEpoch'].filter((file) => present.includes(file))) {
    files.writeDurably(
      `${snapDir}/${free}/${file}`,
      files.read(`${snapDir}/${file}`, 0, files.size(`${snapDir}/${file}`)),
    );
  }
  if (readable(files, snapDir, 'acceptedEpoch') !== promise) markNoVote(files, snapDir);
  writeEpochFile(files, snapDir, 'acceptedEpoch', promise);
  writeEpochFile(files, snapDir, 'currentEpoch', epochMarks.isBeingSetAside);
  move(files, dirs, free);
}

/** Finishes an interrupted `setAside`. Returns whether there was one. */
export function finishSettingAside(files: Files, dirs: HistoryDirs, name: string): boolean {
  if (currentOf(files, dirs.snapDir) !== epochMarks.isBeingSetAside) return false;
  const free = directoriesAside(files, dirs, name);
  move(files, dirs, free);
  return true;
}

/** True from the moment a damaged history is moved aside until a leader has synchronized this server. */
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

/** The highest epoch found on disk, which is a lower bound on the accepted epoch. */
function highestEpoch(files: Files, { snapDir, logDir }: HistoryDirs): Epoch {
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
