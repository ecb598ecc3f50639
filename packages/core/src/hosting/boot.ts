// How a server starts on its files: what they hold is restored, the core is made of it (by the host, which knows the
// options), and before anything is served a new server writes the snapshot that its log is to be added to.

import type { SnapshotSource } from '../contract/effects.ts';
import { historyIdFile, readHistoryIdFile, removeEpochCopies, writeEpochFile } from '../log/epoch-files.ts';
import type { Files } from '../log/files.ts';
import { newestLogFile, recordHistory } from '../log/newest-log.ts';
import { recover } from '../log/recovery.ts';
import type { RecoveryOptions, RecoveryResult } from '../log/recovery.ts';
import { RecoveryRefused } from '../log/recovery-refused.ts';
import { restoreMember } from '../log/restore-member.ts';
import type { MemberRecovery } from '../log/restore-member.ts';
import { isSetAside } from '../log/set-aside.ts';
import type { Recovered } from '../engine/member.ts';
import type { RestoredState } from '../state/restored-state.ts';
import type { Steps } from './steps.ts';
import type { Storage } from './storage.ts';
import { writeSnapshot } from './atomic-file.ts';
import { restoreRoster, rosterFile } from '../log/roster-file.ts';

/** The parts of a core. */
export interface Restored extends Recovered {
  readonly result: RecoveryResult<RestoredState>;
  /**
   * This server begins a history. It needs a snapshot first, for without any a log would be refused at the next start, here
   * and by Apache. A server that has lost its history gets one from a leader instead.
   */
  readonly isNew: boolean;
}

export interface MemberBoot extends Omit<MemberRecovery, 'mayBegin'> {
  /** This file means that the ensemble is new, and that an empty directory is not a loss. */
  readonly initializeFile: string;
  /** @default true */
  readonly digestEnabled?: boolean;
}

export interface StandaloneBoot extends RecoveryOptions {
  /** Called when the data is that of a member: returns a number for the history that this server continues alone. */
  readonly leftEnsemble: () => number;
  /** The key for session passwords, if the directory has none yet. */
  readonly newKey?: string | undefined;
}

const split = (path: string): [dir: string, name: string] => {
  const at = path.lastIndexOf('/');
  return [path.slice(0, at), path.slice(at + 1)];
};

function isThere(files: Files, path: string): boolean {
  const [dir, name] = split(path);
  return files.list(dir).includes(name);
}

/** Restores a member of an ensemble. Throws RecoveryRefused when it must not start, or the error of a failing disk. */
export function bootMember(files: Files, options: MemberBoot, makeState: () => RestoredState): Restored {
  const mayBegin = isThere(files, options.initializeFile);
  const { result, epochs, isEmpty } = restoreMember(files, { ...options, mayBegin }, makeState);
  const { snapDir, digestEnabled = true } = options;
  const { roster, notes } = restoreRoster(files, snapDir);
  notes.push(...epochs.notes);
  if (result.replayed > 0 && epochs.current > 0) notes.push(...absentFiles(files, snapDir));
  const noVote = 'this server has no vote until a leader has sent it a snapshot. To accept its data as it is,';
  const { missingFile } = result;
  const hasDiverged = digestEnabled && result.target.hasDiverged;
  if (missingFile === undefined) recordHistory(files, options);
  else notes.push(`${missingFile} is missing or empty: ${noVote} delete ${snapDir}/${newestLogFile} and restart it`);
  if (hasDiverged)
    notes.push(`the tree does not match the last digest in the log: ${noVote} use corral doctor --restore-vote`);
  const isSuspect = hasDiverged || missingFile !== undefined;
  return restored(result, { roster, notes }, { epochs, isUnknown: epochs.isUnknown || isSuspect, isSuspect, isEmpty });
}

/** A note on the files that a member can do without. It is normal to lack several of them after running with Apache. */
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

/** Restores a server on its own, with the same errors. */
export function bootStandalone(files: Files, options: StandaloneBoot, makeState: () => RestoredState): Restored {
  const { snapDir } = options;
  if (isSetAside(files, snapDir)) throw historyIsSetAside(snapDir);
  const result = recover(files, options, makeState);
  // A member's data that is continued alone is a different history from here on, even if its zxids look the same.
  if (readHistoryIdFile(files, snapDir) !== 0) writeEpochFile(files, snapDir, 'historyId', options.leftEnsemble());
  const roster = restoreRoster(files, snapDir, options.newKey);
  removeEpochCopies(files, snapDir);
  if (result.missingFile === undefined) recordHistory(files, options);
  else
    roster.notes.push(
      `${result.missingFile} is missing or empty: its transactions may be lost. Put it back, or restore a backup`,
    );
  return restored(result, roster, { epochs: { accepted: 0, current: 0 }, isUnknown: false, isEmpty: false });
}

function restored(
  result: RecoveryResult<RestoredState>,
  { roster, notes }: ReturnType<typeof restoreRoster>,
  standing: Pick<Recovered, 'epochs' | 'isUnknown' | 'isSuspect' | 'isEmpty'>,
): Restored {
  const { target: state, replayed } = result;
  state.finish();
  const isNew = result.snapshotFile === undefined && !standing.isEmpty;
  return { result: { ...result, notes: [...result.notes, ...notes] }, state, replayed, roster, isNew, ...standing };
}

const historyIsSetAside = (snapDir: string): RecoveryRefused =>
  new RecoveryRefused({
    file: `${snapDir}/currentEpoch`,
    problem:
      'as a member of an ensemble this server has set its damaged history aside, and has got none from a leader since',
    advice: `let it rejoin its ensemble first, or put a whole history in place of this directory: what was set aside lies in ${snapDir}/damaged-*`,
  });

/** Writes that precede all service: the snapshot of a new server, and the record that it is no longer new. */
export function* secureStart(
  storage: Storage,
  snapDir: string,
  isNew: boolean,
  core: { snapshotSource(): SnapshotSource },
  initializeFile?: string,
): Steps {
  if (isNew) yield* writeSnapshot(storage, snapDir, core.snapshotSource());
  if (initializeFile !== undefined && isThere(storage.files, initializeFile)) storage.files.remove(initializeFile);
}
