// Startup on a data directory: recover the state, let the host build an engine from it, and, on a new server, write the
// initial snapshot before serving.

import type { SnapshotSource } from '../contract/effects.ts';
import {
  historyIdFile,
  readHistoryIdFile,
  recordStandalone,
  removeEpochCopies,
  writeEpochFile,
} from '../log/epoch-files.ts';
import type { Files } from '../log/files.ts';
import { cutKept } from '../log/kept-history.ts';
import { newestLogFile, recordHistory } from '../log/newest-log.ts';
import { recover } from '../log/recovery.ts';
import type { RecoveryOptions, RecoveryResult } from '../log/recovery-types.ts';
import { RecoveryRefused } from '../log/recovery-refused.ts';
import { restoreMember } from '../log/restore-member.ts';
import type { MemberRecovery } from '../log/restore-member.ts';
import { isSetAside } from '../log/set-aside.ts';
import type { NoVoteReason, Recovered } from '../engine/member.ts';
import type { RestoredState } from '../state/restored-state.ts';
import type { Steps } from './steps.ts';
import type { Storage } from './storage.ts';
import { writeSnapshot } from './atomic-file.ts';
import { restoreRoster, rosterFile } from '../log/roster-file.ts';

/** The recovered state from which a host builds an engine. */
export interface Restored extends Recovered {
  readonly result: RecoveryResult<RestoredState>;
  /**
   * This server starts a new history and must write a snapshot first, because Corral and Apache both refuse a log
   * without one. False for a member that lost its history, which gets a snapshot from a leader.
   */
  readonly isNew: boolean;
}

export interface MemberBoot extends Omit<MemberRecovery, 'mayBegin'> {
  /** Path of the file that declares the ensemble new, so that an empty directory does not mean data loss. */
  readonly initializeFile: string;
  /** @default true */
  readonly digestEnabled?: boolean;
}

export interface StandaloneBoot extends RecoveryOptions {
  /** Called if the data belonged to an ensemble member. Returns a new history id for its standalone continuation. */
  readonly leftEnsemble: () => number;
  /** The key for session passwords, if the directory has none yet. */
  readonly newKey?: string | undefined;
}

const split = (path: string): [dir: string, name: string] => {
  const at = path.lastIndexOf('/');
  return [path.slice(0, at), path.slice(at + 1)];
};

function exists(files: Files, path: string): boolean {
  const [dir, name] = split(path);
  return files.list(dir).includes(name);
}

/** Restores a member of an ensemble. Throws RecoveryRefused when it must not start, or the error of a failing disk. */
export function bootMember(files: Files, options: MemberBoot, makeState: () => RestoredState): Restored {
  const mayBegin = exists(files, options.initializeFile);
  const { result, epochs, isEmpty } = restoreMember(files, { ...options, mayBegin }, makeState);
  const { snapDir, digestEnabled = true } = options;
  // The files may be an older copy. Those of an empty member may still be put back, so it waits for its SNAP.
  if (!isEmpty) cutKept(files, options, result.lastZxid);
  const { roster, notes } = restoreRoster(files, snapDir);
  notes.push(...epochs.notes);
  if (result.replayed > 0 && epochs.current > 0) notes.push(...absentFiles(files, snapDir));
  const noVote: NoVoteReason[] = epochs.isLost ? ['lostEpoch'] : [];
  if (epochs.current < 0) noVote.push('setAside');
  if (isEmpty) noVote.push('empty');
  const suspend = (reason: NoVoteReason, cause: string): void => {
    noVote.push(reason);
    notes.push(`${cause}: this server has no vote until a leader has sent it a snapshot`);
  };
  if (result.missingFile === undefined) recordHistory(files, options);
  else suspend('unverified', `${result.missingFile} is listed in ${snapDir}/${newestLogFile}, but missing or empty`);
  if (digestEnabled && result.target.hasDiverged)
    suspend('unverified', 'the tree does not match the last digest in the log');
  return restored(result, { roster, notes }, { epochs, noVote, isEmpty });
}

/** Warns if exactly one of Corral's own metadata files is missing. After Apache used the directory, several are. */
function absentFiles(files: Files, dir: string): string[] {
  const present = files.list(dir);
  const names = [historyIdFile, rosterFile, newestLogFile];
  const absent = names.filter((name) => !present.includes(name) || files.size(`${dir}/${name}`) === 0);
  if (absent.length !== 1) return [];
  const outcome =
    absent[0] === historyIdFile
      ? 'the leader sends the id again. A quorum without it draws a new id and rejects the members that have the old one'
      : 'it will be written again, and no data is lost';
  return [`${dir}/${absent[0]} is missing or empty: ${outcome}`];
}

/** Restores a standalone server. Throws like `bootMember`. */
export function bootStandalone(files: Files, options: StandaloneBoot, makeState: () => RestoredState): Restored {
  const { snapDir } = options;
  if (isSetAside(files, snapDir)) throw historyIsSetAside(snapDir);
  const result = recover(files, { ...options, needsAllFiles: true }, makeState);
  cutKept(files, options, result.lastZxid);
  // Running standalone forks a member's history, even if the zxids look the same.
  if (readHistoryIdFile(files, snapDir) !== 0) writeEpochFile(files, snapDir, 'historyId', options.leftEnsemble());
  const roster = restoreRoster(files, snapDir, options.newKey);
  removeEpochCopies(files, snapDir);
  recordStandalone(files, snapDir, result.lastZxid);
  recordHistory(files, options);
  return restored(result, roster, { epochs: { accepted: 0, current: 0 }, noVote: [], isEmpty: false });
}

function restored(
  result: RecoveryResult<RestoredState>,
  { roster, notes }: ReturnType<typeof restoreRoster>,
  standing: Pick<Recovered, 'epochs' | 'noVote' | 'isEmpty'>,
): Restored {
  const { target: state, replayed } = result;
  state.finish();
  const isNew = result.snapshotFile === undefined && !standing.isEmpty;
  return { result: { ...result, notes: [...result.notes, ...notes] }, state, replayed, roster, isNew, ...standing };
}

const historyIsSetAside = (snapDir: string): RecoveryRefused =>
  new RecoveryRefused({
    file: `${snapDir}/currentEpoch`,
    problem: 'this ensemble member has set its damaged history aside, and no leader has synchronized it since',
    advice: `let it rejoin its ensemble first, or restore a complete history into this directory; the damaged files are in ${snapDir}/damaged-*`,
  });

/** Before serving: writes the initial snapshot of a new server, and removes the initialize file. */
export function* secureStart(
  storage: Storage,
  snapDir: string,
  isNew: boolean,
  core: { snapshotSource(): SnapshotSource },
  initializeFile?: string,
): Steps {
  if (isNew) yield* writeSnapshot(storage, snapDir, core.snapshotSource());
  if (initializeFile !== undefined && exists(storage.files, initializeFile)) storage.files.remove(initializeFile);
}
