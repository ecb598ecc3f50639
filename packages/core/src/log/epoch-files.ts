// The two numbers a member of an ensemble promises by, as files of their own beside the snapshots: the highest epoch it has
// agreed to (acceptedEpoch) and the epoch of the leader whose history it has (currentEpoch). Decimal text, no newline.
//
// Each has a copy, written after it and before the server acts on it. A file that is behind its copy was therefore lost or
// rolled back. A copy that is behind means a crash between the two writes, or that Apache has used the directory.

import { decodeText, encodeText, epochMax, epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Files } from './files.ts';
import { RecoveryRefused } from './recovery-refused.ts';

export type EpochFileName = 'acceptedEpoch' | 'currentEpoch';

/** The file beside them with the number of the history (zab/history-identity.ts). */
export const historyIdFile = 'historyId';

export const copyOf = (name: EpochFileName): string => `${name}.copy`;

export const epochFiles: readonly string[] = [
  ...(['acceptedEpoch', 'currentEpoch'] as const).flatMap((name) => [name, copyOf(name)]),
  historyIdFile,
];

/** In the copy of currentEpoch, in place of a number. The next write of currentEpoch clears them. */
const copyMarks = { creating: 'creating', noVote: 'no vote' } as const;

/**
 * Value of currentEpoch while the history is damaged and was not replaced by a leader's yet (set-aside.ts). No epoch is
 * negative, so code that knows only epochs does not take such a server for one with a history.
 */
export const epochMarks = { isSetAside: -1, isBeingSetAside: -2 } as const;

export interface EpochNumbers {
  readonly accepted: number;
  /** Below zero: the history that went with it was damaged and is gone. */
  readonly current: number;
  /** This server may have lost what it promised, or never had all of a leader's history: it has no vote for now. */
  readonly isUnknown: boolean;
  /** Number of the history; 0 when none was told, and for no history. */
  readonly historyId: number;
  /** For the log: one line for each file that was missing or stale. */
  readonly notes: readonly string[];
}

/** The number in a file; undefined when there is no such file. Throws RecoveryRefused when it holds none. */
export function readEpochFile(files: Files, dir: string, name: EpochFileName): number | undefined {
  const text = readText(files, dir, name);
  if (text === undefined) return undefined;
  const epoch = /^(\d{1,10}|-[12])$/.test(text) ? Number(text) : NaN;
  if (epoch <= epochMax && (epoch >= 0 || name === 'currentEpoch')) return epoch;
  throw new RecoveryRefused({
    file: `${dir}/${name}`,
    isDamage: true,
    problem: `${JSON.stringify(text.slice(0, 20))} is not an epoch from 0 to ${epochMax}`,
    advice: 'restore the file from a backup, or empty this directory and let the server fetch its data',
  });
}

/** The number of the history; 0 when there is none, or none that can be read: a leader tells it again. */
export function readHistoryIdFile(files: Files, dir: string): number {
  const text = readText(files, dir, historyIdFile) ?? '';
  return /^-?\d{1,15}$/.test(text) ? Number(text) : 0;
}

/** Makes a new value durable, its name included. */
export function writeEpochFile(
  files: Files,
  dir: string,
  name: EpochFileName | typeof historyIdFile,
  value: number,
): void {
  files.writeDurably(`${dir}/${name}`, encodeText(String(value)));
  if (name !== historyIdFile) writeCopy(files, dir, name, value);
}

function writeCopy(files: Files, dir: string, name: EpochFileName, value: number | string): void {
  files.writeDurably(`${dir}/${copyOf(name)}`, encodeText(String(value)));
}

/** Undefined when the copy is missing or holds no epoch. */
export function readEpochCopy(files: Files, dir: string, name: EpochFileName): number | undefined {
  const text = readText(files, dir, copyOf(name)) ?? '';
  return /^\d{1,10}$/.test(text) && Number(text) <= epochMax ? Number(text) : undefined;
}

/** For a standalone server, whose epoch files were deleted on purpose. */
export function removeEpochCopies(files: Files, dir: string): void {
  const names = files.list(dir);
  for (const name of ['acceptedEpoch', 'currentEpoch'] as const)
    if (!names.includes(name) && names.includes(copyOf(name))) files.remove(`${dir}/${copyOf(name)}`);
}

/**
 * Reads both epochs and makes them durable, because a promise that is lost with the power would be given twice.
 * `isEmpty`: there is no history, and nobody has declared the ensemble as new.
 *
 * For data that never belonged to a member (no epoch file, no copy), both are the epoch of the last transaction. An
 * accepted epoch without a current one is left by a server that began empty and stopped during its first
 * synchronisation: it has only a part of a history. A current epoch below that of the last transaction comes from a
 * later synchronisation that was interrupted: the server continues with the old one, and loses every election against
 * servers that finished.
 * Throws RecoveryRefused when the numbers contradict each other.
 */
export function restoreEpochs(files: Files, dir: string, lastZxid: Zxid, isEmpty: boolean): EpochNumbers {
  const inLog = epochOf(lastZxid);
  const found = findEpochs(files, dir);
  const { acceptedFile, currentFile, acceptedCopy } = found;
  const isNew = found.mark === copyMarks.creating || Object.values(found).every((value) => value === undefined);
  const current = currentFile ?? (isNew && !isEmpty ? inLog : 0);
  const least = Math.max(current, inLog);
  const accepted = Math.max(acceptedFile ?? least, acceptedCopy ?? 0);
  if (accepted < least) throw contradiction(dir, accepted, current, inLog);
  const loss = isNew ? undefined : lossIn(found, least);
  const isUnknown = isEmpty || current < 0 || loss !== undefined;
  const notes =
    loss === undefined ? [] : [`${dir}/${loss}: this server has no vote until a leader has synchronized it`];

  // No copy may become durable before its original.
  for (const name of files.list(dir)) if (epochFiles.includes(name)) files.sync(`${dir}/${name}`);
  files.syncDir(dir);
  if (!isNew) {
    // Once acceptedEpoch is written again, only the mark shows that a promise may be lost.
    const isRecorded = found.mark === copyMarks.noVote || (acceptedFile !== undefined && currentFile === undefined);
    if (loss !== undefined && !isRecorded) writeCopy(files, dir, 'currentEpoch', copyMarks.noVote);
    if (acceptedFile !== accepted || acceptedCopy !== accepted) writeEpochFile(files, dir, 'acceptedEpoch', accepted);
    if (acceptedFile !== accepted && acceptedCopy === accepted)
      notes.push(`${dir}/acceptedEpoch was ${acceptedFile ?? 'missing'}: epoch ${accepted} is restored from its copy`);
    if (!isUnknown && found.currentCopy !== current) writeCopy(files, dir, 'currentEpoch', current);
  } else if (!isEmpty) {
    writeCopy(files, dir, 'currentEpoch', copyMarks.creating);
    writeEpochFile(files, dir, 'acceptedEpoch', accepted);
    writeEpochFile(files, dir, 'currentEpoch', current);
  }
  return { accepted, current, isUnknown, notes, historyId: isEmpty ? 0 : readHistoryIdFile(files, dir) };
}

type Found = Readonly<Record<`${'accepted' | 'current'}${'File' | 'Copy'}`, number | undefined>> & {
  readonly mark: string | undefined;
};

function findEpochs(files: Files, dir: string): Found {
  const text = readText(files, dir, copyOf('currentEpoch'));
  return {
    acceptedFile: readEpochFile(files, dir, 'acceptedEpoch'),
    currentFile: readEpochFile(files, dir, 'currentEpoch'),
    acceptedCopy: readEpochCopy(files, dir, 'acceptedEpoch'),
    currentCopy: readEpochCopy(files, dir, 'currentEpoch'),
    mark: Object.values(copyMarks).find((mark) => mark === text),
  };
}

/** The file whose loss costs the vote, and its state. `least`: an epoch that this server has certainly accepted. */
function lossIn(
  { acceptedFile, currentFile, acceptedCopy, currentCopy, mark }: Found,
  least: number,
): string | undefined {
  if (currentFile === undefined) return 'currentEpoch is missing';
  if (currentFile < 0) return undefined;
  if (acceptedFile === undefined && (acceptedCopy ?? -1) < least)
    return 'acceptedEpoch is missing, and has no valid copy';
  if (currentFile < (currentCopy ?? 0)) return `currentEpoch is stale (${currentFile}, its copy has ${currentCopy})`;
  return mark === copyMarks.noVote ? `${copyOf('currentEpoch')} records the loss of an epoch file` : undefined;
}

const contradiction = (dir: string, accepted: number, current: number, inLog: number): RecoveryRefused =>
  new RecoveryRefused({
    file: `${dir}/acceptedEpoch`,
    isDamage: true,
    problem:
      `the accepted epoch ${accepted} is below ` +
      (accepted < current ? `the current epoch ${current}` : `epoch ${inLog} of the last transaction`),
    advice: 'a promise of this server is lost: empty this directory and let it fetch its data from the ensemble',
  });

function readText(files: Files, dir: string, name: string): string | undefined {
  if (!files.list(dir).includes(name)) return undefined;
  const bytes = files.read(`${dir}/${name}`, 0, 64);
  return decodeText(bytes, 0, bytes.length).trim();
}
