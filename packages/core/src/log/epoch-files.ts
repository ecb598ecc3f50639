// The epoch files in the snapshot directory. acceptedEpoch is the highest epoch that this server has accepted, and
// currentEpoch that of the last leader that it synchronized with. Both are decimal text without a newline.
//
// Each has a copy, written before the server acts on it. That of currentEpoch is written second, so a file older than it
// was lost or rolled back. An older copy means a crash between the two writes, or that Apache has used the directory. Of
// acceptedEpoch and its copy, the higher one counts.

import { decodeText, encodeText, epochMax, epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Files } from './files.ts';
import { RecoveryRefused } from './recovery-refused.ts';

export type EpochFileName = 'acceptedEpoch' | 'currentEpoch';

/** Name of the file with the history id, a random number that tells the data of different ensembles apart. */
export const historyIdFile = 'historyId';

/** Name of the file with the last epoch in which this server was the only voter; 0 once it has served with others. */
const onlyVoterFile = 'onlyVoter';

export const copyOf = (name: EpochFileName): string => `${name}.copy`;

export const epochFiles: readonly string[] = [
  ...(['acceptedEpoch', 'currentEpoch'] as const).flatMap((name) => [name, copyOf(name)]),
  historyIdFile,
  onlyVoterFile,
];

/** Markers stored in currentEpoch.copy instead of a number. The next write of currentEpoch clears them. */
export const copyMarks = { creating: 'creating', noVote: 'no vote' } as const;

/**
 * Values of currentEpoch until a leader has replaced a damaged history (set-aside.ts). They are negative, so that an
 * epoch comparison never prefers such a server.
 */
export const epochMarks = { isSetAside: -1, isBeingSetAside: -2 } as const;

export interface EpochNumbers {
  readonly accepted: number;
  /** The value of currentEpoch. Negative if damaged snapshots and logs were moved aside (see `epochMarks`). */
  readonly current: number;
  /** An epoch file is or was missing or stale, or the first synchronization never finished. */
  readonly isLost: boolean;
  /** Id of the ensemble's transaction history. 0 if this server has no data, or no leader has sent the id. */
  readonly historyId: number;
  readonly onlyVoter?: number;
  /** Log messages: one for each epoch file that was missing or stale. */
  readonly notes: readonly string[];
}

/** Undefined if the file is missing. Throws RecoveryRefused if it holds no valid epoch. */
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

/** Reads the historyId file. Returns 0 if it is missing or malformed; a leader will send the id again. */
export function readHistoryIdFile(files: Files, dir: string): number {
  const text = readText(files, dir, historyIdFile) ?? '';
  return /^-?\d{1,15}$/.test(text) ? Number(text) : 0;
}

/** Durably writes the file `name`. For acceptedEpoch and currentEpoch, then writes the backup `<name>.copy` too. */
export function writeEpochFile(
  files: Files,
  dir: string,
  name: EpochFileName | typeof historyIdFile,
  value: number,
): void {
  files.writeDurably(`${dir}/${name}`, encodeText(String(value)));
  if (name !== historyIdFile) writeCopy(files, dir, name, value);
}

/** Call before repairing acceptedEpoch: afterward, nothing else shows that an epoch may be lost. */
export const markNoVote = (files: Files, dir: string): void => writeCopy(files, dir, 'currentEpoch', copyMarks.noVote);

function writeCopy(files: Files, dir: string, name: EpochFileName, value: number | string): void {
  files.writeDurably(`${dir}/${copyOf(name)}`, encodeText(String(value)));
}

/** Reads the epoch in the backup file `<name>.copy`. Undefined if that file is missing or holds no epoch. */
export function readEpochCopy(files: Files, dir: string, name: EpochFileName): number | undefined {
  const text = readText(files, dir, copyOf(name)) ?? '';
  return /^\d{1,10}$/.test(text) && Number(text) <= epochMax ? Number(text) : undefined;
}

/** Removes the `.copy` of each epoch file that is missing. On a standalone server it was deleted on purpose. */
export function removeEpochCopies(files: Files, dir: string): void {
  const names = files.list(dir);
  for (const name of ['acceptedEpoch', 'currentEpoch'] as const)
    if (!names.includes(name) && names.includes(copyOf(name))) files.remove(`${dir}/${copyOf(name)}`);
}

const readOnlyVoter = (files: Files, dir: string): number =>
  Number(/^\d{1,10}$/.exec(readText(files, dir, onlyVoterFile) ?? '')?.[0] ?? 0);

/** Epoch 0 needs no record, because only standalone servers use it. */
function recordOnlyVoter(files: Files, dir: string, epoch: number): void {
  if (epoch > 0 && readOnlyVoter(files, dir) !== epoch)
    files.writeDurably(`${dir}/${onlyVoterFile}`, encodeText(String(epoch)));
}

/** Lets empty voters join a standalone server later. A member that is still in its own epoch may run alone by mistake. */
export function recordStandalone(files: Files, dir: string, lastZxid: Zxid): void {
  const epoch = epochOf(lastZxid);
  const isBeyondFiles = Number(readText(files, dir, 'acceptedEpoch')) < epoch;
  if (isBeyondFiles || !files.list(dir).includes('currentEpoch')) recordOnlyVoter(files, dir, epoch);
}

/**
 * Reads both epochs and makes them durable: after a power failure, an epoch must not be accepted twice. `isEmpty`:
 * there is no history, and the ensemble was not declared new. `standaloneEpoch`: one that the log shows to be
 * a standalone server's.
 *
 * - No epoch file and no copy: the data never belonged to a member. Both are the epoch of the last transaction.
 * - Both below the epoch of the last transaction, which this server had alone: it has run standalone since.
 * - Only acceptedEpoch: the first synchronization was interrupted, so the history is incomplete.
 * - currentEpoch below the epoch of the last transaction: a later synchronization was interrupted. The server keeps the
 *   old epoch, and loses elections against servers that finished.
 *
 * Throws RecoveryRefused if the epochs are inconsistent.
 */
export function restoreEpochs(
  files: Files,
  dir: string,
  lastZxid: Zxid,
  isEmpty: boolean,
  standaloneEpoch = 0,
): EpochNumbers {
  const inLog = epochOf(lastZxid);
  const found = findEpochs(files, dir);
  const { acceptedFile, currentFile, acceptedCopy } = found;
  const isNew = found.mark === copyMarks.creating || Object.values(found).every((value) => value === undefined);
  const current = currentFile ?? (isNew && !isEmpty ? inLog : 0);
  const least = Math.max(current, inLog);
  if (isNew && standaloneEpoch === inLog) recordOnlyVoter(files, dir, inLog);
  const onlyVoter = readOnlyVoter(files, dir);
  const enteredAlone = current < inLog && [onlyVoter, standaloneEpoch].includes(inLog) ? inLog : 0;
  const accepted = Math.max(acceptedFile ?? least, acceptedCopy ?? 0, enteredAlone);
  if (accepted < least) throw contradiction(dir, accepted, current, inLog);
  const loss = isNew ? undefined : lossIn(found, least);
  const isLost = loss !== undefined;
  const notes =
    loss === undefined ? [] : [`${dir}/${loss}: this server has no vote until a leader has synchronized it`];

  // Sync the epoch files first: a backup copy must not become durable before its original.
  for (const name of files.list(dir)) if (epochFiles.includes(name)) confirm(files, `${dir}/${name}`);
  files.syncDir(dir);
  if (!isNew) {
    const isRecorded = found.mark === copyMarks.noVote || (acceptedFile !== undefined && currentFile === undefined);
    if (loss !== undefined && !isRecorded) markNoVote(files, dir);
    if (acceptedFile !== accepted || acceptedCopy !== accepted) writeEpochFile(files, dir, 'acceptedEpoch', accepted);
    if (acceptedFile !== accepted && acceptedCopy === accepted)
      notes.push(`${dir}/acceptedEpoch was ${acceptedFile ?? 'missing'}: epoch ${accepted} is restored from its copy`);
    if (!isEmpty && !isLost && current >= 0 && found.currentCopy !== current)
      writeCopy(files, dir, 'currentEpoch', current);
  } else if (!isEmpty) {
    writeCopy(files, dir, 'currentEpoch', copyMarks.creating);
    writeEpochFile(files, dir, 'acceptedEpoch', accepted);
    writeEpochFile(files, dir, 'currentEpoch', current);
  }
  const historyId = isEmpty ? 0 : readHistoryIdFile(files, dir);
  return { accepted, current, isLost, notes, historyId, ...(onlyVoter > 0 && { onlyVoter }) };
}

/** After a failed fsync, the cache shows what was written in place, but another fsync alone would not store it. */
function confirm(files: Files, path: string): void {
  try {
    files.rewrite(path, 0, files.size(path));
  } catch (error) {
    // A file that this server cannot open for writing was never written in place.
    if (!['EACCES', 'EPERM'].includes((error as { code?: string }).code ?? '')) throw error;
  }
  files.sync(path);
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

/** Describes a lost or stale file that prevents voting. `least`: an epoch that this server has certainly accepted. */
function lossIn(
  { acceptedFile, currentFile, acceptedCopy, currentCopy, mark }: Found,
  least: number,
): string | undefined {
  if (currentFile === undefined) return 'currentEpoch is missing';
  if (currentFile < 0) return undefined;
  if (acceptedFile === undefined && (acceptedCopy ?? -1) < least)
    return 'acceptedEpoch is missing, and has no valid copy';
  if (currentFile < (currentCopy ?? 0)) return `currentEpoch is stale (${currentFile}, its copy has ${currentCopy})`;
  return mark === copyMarks.noVote
    ? `${copyOf('currentEpoch')} records a lost epoch file or an unfinished synchronization`
    : undefined;
}

const contradiction = (dir: string, accepted: number, current: number, inLog: number): RecoveryRefused =>
  new RecoveryRefused({
    file: `${dir}/acceptedEpoch`,
    isDamage: true,
    problem:
      `the accepted epoch ${accepted} is below ` +
      (accepted < current ? `the current epoch ${current}` : `epoch ${inLog} of the last transaction`),
    advice:
      'acceptedEpoch was rolled back, so empty this directory and let the server fetch its data from the ensemble',
  });

function readText(files: Files, dir: string, name: string): string | undefined {
  if (!files.list(dir).includes(name)) return undefined;
  const bytes = files.read(`${dir}/${name}`, 0, 64);
  return decodeText(bytes, 0, bytes.length).trim();
}
