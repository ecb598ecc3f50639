// Diagnoses whether a member could vote with its data directory. restore-vote.ts has the repair.

import * as path from 'node:path';
import { crc32 } from 'node:zlib';
import type { LoadedConfig } from '@corral/config';
import {
  RecoveryRefused,
  RestoredState,
  bootMember,
  isSetAside,
  logFilesIn,
  restoreEpochs,
  snapshotsIn,
  votersOf,
} from '@corral/core';
import type { Files, Restored } from '@corral/core';
import { formatZxid, zxidZero } from '@corral/protocol';
import { NodeFiles, PlannedFiles } from '@corral/storage';
import { shellQuote } from '@corral/text';
import { directoriesOf } from './doctor.ts';
import type { DataDirectories, Finding } from './doctor.ts';

export const epochFileNames = ['acceptedEpoch', 'currentEpoch'] as const;

/** The names of the acceptedEpoch and currentEpoch files, including their `.copy` backups. */
export const epochFilesIn = (files: Files, snapDir: string): string[] =>
  files.list(snapDir).filter((name) => /^(accepted|current)Epoch(\.copy)?$/.test(name));

/** The core splits paths at a slash, also on Windows. */
export const initializeFileOf = ({ dataDir, dataLogDir }: DataDirectories): string =>
  `${path.resolve(dataLogDir ?? dataDir)}/initialize`;

/** An empty state for a trial recovery. The real settings are unknown; `extendedTypes` preserves TTL nodes. */
export const newState = (): RestoredState =>
  new RestoredState({ tickMs: 2000, seed: 1, crc32, extendedTypes: true, emulate353: false });

export function isEmpty(files: Files, directories: DataDirectories): boolean {
  const { snapDir, logDir } = directoriesOf(directories);
  return snapshotsIn(files.list(snapDir)).length + logFilesIn(files.list(logDir)).length === 0;
}

/**
 * True if the directories belong to an ensemble member, judged by the epoch files. A `myid` file counts only if there
 * is no data, because a standalone server may have one too.
 */
export function isMember(files: Files, directories: DataDirectories): boolean {
  if (epochFilesIn(files, directoriesOf(directories).snapDir).length > 0) return true;
  return isEmpty(files, directories) && files.list(directories.dataDir).includes('myid');
}

/** Simulates a member's startup without changing the disk. Undefined if recovery rejects the data. */
export function tryStartup(directories: DataDirectories): Restored | undefined {
  const aside = { maySetAside: false, asideName: 'damaged', settingAside: (): void => undefined };
  const options = { ...directoriesOf(directories), ...aside, initializeFile: initializeFileOf(directories) };
  try {
    return bootMember(new PlannedFiles(new NodeFiles()), options, newState);
  } catch (error) {
    if (error instanceof RecoveryRefused) return undefined;
    throw error;
  }
}

const lostEpoch = 'its file acceptedEpoch or currentEpoch is or was missing or stale';

/** Why the member cannot vote, if that can be detected without reading logs or snapshots. */
function evidentCause(files: Files, directories: DataDirectories): string | undefined {
  const { snapDir } = directoriesOf(directories);
  if (isSetAside(files, snapDir)) return 'its data was set aside';
  const isDeclaredNew = files.list(path.dirname(initializeFileOf(directories))).includes('initialize');
  if (isEmpty(files, directories) && !isDeclaredNew)
    return (
      'its data directory is empty. A new ensemble starts once all voters are up, or with a majority after ' +
      '`corral cluster initialize`'
    );
  try {
    const { isLost } = restoreEpochs(new PlannedFiles(new NodeFiles()), snapDir, zxidZero, false);
    return isLost ? lostEpoch : undefined;
  } catch (error) {
    if (error instanceof RecoveryRefused) return `${error.facts.file} is damaged`;
    throw error;
  }
}

const noVoteText = (cause: string, { dataDir, dataLogDir }: DataDirectories): string =>
  `this member has no vote until a leader has synchronized it: ${cause}. If the intact members of an existing ensemble ` +
  `do not form a quorum, stop it and run \`corral doctor --data-dir ${shellQuote(dataDir)} ` +
  `--data-log-dir ${dataLogDir === undefined ? '<dataLogDir>' : shellQuote(dataLogDir)} --restore-vote\``;

/** Reports why a stopped member could not vote. Loads the tree to verify the digests in the log. */
export function voteFindings(directories: DataDirectories): Finding[] {
  const files = new NodeFiles();
  const started = isMember(files, directories) ? tryStartup(directories) : undefined;
  if (started === undefined || started.noVote.length === 0) return [];
  const { missingFile } = started.result;
  const cause = started.state.hasDiverged
    ? 'the digests in its log do not match its tree'
    : (evidentCause(files, directories) ?? (missingFile === undefined ? lostEpoch : `${missingFile} is missing`));
  return [{ level: 'note', file: directoriesOf(directories).snapDir, text: noVoteText(cause, directories) }];
}

/** Warnings about a member's ability to vote. Reads only file names and epochs, so the server may be running. */
export function voteNotes({ config, ensemble }: LoadedConfig): string[] {
  if (ensemble === undefined) return [];
  const { sid, config: active, nextConfig: next } = ensemble;
  const isVoter = [active, next ?? active].some((one) => votersOf(one).includes(sid));
  const cause = isVoter ? evidentCause(new NodeFiles(), config) : undefined;
  const notes = cause === undefined ? [] : [noVoteText(cause, config)];
  if (next === undefined) return notes;
  return [
    ...notes,
    `the reconfiguration ${formatZxid(next.version)} is unfinished: a leader needs a quorum of the old voters ` +
      `(${votersOf(active).join(', ')}) and of the new ones (${votersOf(next).join(', ')}). An empty server counts in ` +
      'neither until `corral doctor --restore-vote` has run on its data directory',
  ];
}
