// Lets a stopped member vote again with the data it has left, when the intact members do not form a quorum.
// currentEpoch is written last, so an interrupted run can be repeated.

import { existsSync, readdirSync } from 'node:fs';
import * as path from 'node:path';
import {
  epochMarks,
  isSetAside,
  logFilesIn,
  recover,
  setAside,
  snapshotFileName,
  snapshotOf,
  snapshotsIn,
  writeEpochFile,
} from '@corral/core';
import type { RestoredState } from '@corral/core';
import { epochMax, epochOf, formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { NodeFiles, PlannedFiles, lockDataDirs } from '@corral/storage';
import { planRepair } from './doctor-repair.ts';
import type { Repair, RepairOptions } from './doctor-repair.ts';
import {
  epochFileNames,
  epochFilesIn,
  initializeFileOf,
  isEmpty,
  isMember,
  newState,
  tryStartup,
} from './doctor-vote.ts';
import { diagnose, directoriesOf, readEpoch } from './doctor.ts';
import type { DataDirectories } from './doctor.ts';

/**
 * Lets a stopped member vote again. Changes nothing if the member already can vote, or its data would not let it start.
 * Rejects if the member is running.
 */
export async function restoreVote(
  directories: DataDirectories,
  stamp: string,
  { dryRun = false }: RepairOptions = {},
): Promise<Repair> {
  const { dataDir, dataLogDir = dataDir } = directories;
  const files = new PlannedFiles(new NodeFiles());
  if (!isMember(files, directories))
    throw new Error(`${dataDir} is not the dataDir of an ensemble member; a standalone server needs only --repair`);
  const unlock = dryRun ? undefined : await lockDataDirs([dataDir, dataLogDir]);
  try {
    if (tryStartup(directories)?.noVote.length === 0)
      return { actions: [], losses: [], diagnosis: diagnose(directories) };
    const plan = new VotePlan(directories, files, dryRun).make(stamp);
    const { starts, lastZxid } = plan.diagnosis;
    if (!starts || lastZxid === undefined) return plan;
    if (!dryRun) files.apply();
    const later = `any transaction after ${formatZxid(lastZxid)} that no member of the next quorum has`;
    return { ...plan, losses: [...plan.losses, later] };
  } finally {
    unlock?.();
  }
}

export interface VoteTerms {
  /** A lower bound for currentEpoch. */
  readonly epochMin?: number;
  /** The tree differed from another member's, which the files may not show. */
  readonly hasDiffered?: boolean;
  /** Another member's history is to win. A diverged tree is then set aside, because a DIFF would not correct it. */
  readonly follows?: boolean;
}

export interface PlannedVote {
  readonly repair: Repair;
  /** The last zxid of the remaining history, and its currentEpoch. */
  readonly zxid: Zxid;
  readonly epoch: number;
  /** Changes the files. The caller must hold the lock of the directories. */
  apply(): void;
}

/**
 * Plans the same repair for a member that is known to have no vote, and may still be running. Files that no
 * repair makes readable are left aside, and the member votes without data. Throws if it could not start.
 */
export function planVote(directories: DataDirectories, stamp: string, terms: VoteTerms = {}): PlannedVote {
  const attempt = (keepsData: boolean): (PlannedVote & { readonly isDoubtful: boolean }) | undefined => {
    const files = new PlannedFiles(new NodeFiles());
    const dirs = directoriesOf(directories);
    if (!keepsData && !isEmpty(files, directories)) setAside(files, dirs, `damaged-${stamp}`);
    const plan = new VotePlan(directories, files, false);
    const repair = plan.make(stamp, terms, keepsData);
    const { starts, lastZxid: zxid } = repair.diagnosis;
    if (!starts || zxid === undefined) return undefined;
    const { currentEpoch: epoch, isDoubtful } = plan;
    return { repair, zxid, epoch, isDoubtful, apply: () => files.apply() };
  };
  const whole = attempt(true);
  if (whole !== undefined && !(whole.isDoubtful && terms.follows === true)) return whole;
  const empty = attempt(false);
  if (empty !== undefined) return { ...empty, zxid: whole?.zxid ?? empty.zxid };
  throw new Error(`no repair makes ${directories.dataDir} readable; corral doctor --data-dir shows why`);
}

class VotePlan {
  currentEpoch = 0;
  isDoubtful = false;
  readonly #directories: DataDirectories;
  readonly #dirs: ReturnType<typeof directoriesOf>;
  readonly #files: PlannedFiles;
  readonly #dryRun: boolean;
  readonly #actions: string[] = [];
  readonly #losses: string[] = [];

  constructor(directories: DataDirectories, files: PlannedFiles, dryRun: boolean) {
    this.#directories = directories;
    this.#dirs = directoriesOf(directories);
    this.#files = files;
    this.#dryRun = dryRun;
  }

  make(stamp: string, { epochMin = 0, hasDiffered = false }: VoteTerms = {}, movesBack = true): Repair {
    const [files, directories] = [this.#files, this.#directories];
    if (movesBack && isSetAside(files, this.#dirs.snapDir)) this.#moveBack();
    if (directories.dataLogDir === undefined && logFilesIn(files.list(this.#dirs.logDir)).length === 0)
      throw new Error(
        `${directories.dataDir} has no transaction logs: name the dataLogDir with --data-log-dir, even if it is the same directory`,
      );
    if (isSetAside(files, this.#dirs.snapDir) && isEmpty(files, directories))
      this.#losses.push('all data of this member: no damaged-* directory has a usable history');
    const { actions, losses, diagnosis } = planRepair(directories, files, stamp, this.#dryRun);
    const { lastZxid } = diagnosis;
    if (lastZxid === undefined) return { actions: [], losses: [], diagnosis };
    this.#actions.push(...actions);
    this.#losses.push(...losses);
    const hasData = !isEmpty(files, directories);
    if (!hasData) this.#write(initializeFileOf(directories), new Uint8Array());
    const state = hasData ? recover(files, { ...this.#dirs, readOnly: true }, newState).target : undefined;
    const hasDiverged = state?.hasDiverged === true;
    if (hasDiverged) this.#acceptDigests(state, lastZxid);
    this.isDoubtful = hasDiverged || hasDiffered;
    this.#writeEpochs(lastZxid, this.isDoubtful, epochMin);
    return { actions: this.#actions, losses: this.#losses, diagnosis: diagnose(directories, files) };
  }

  #moveBack(): void {
    const { snapDir, logDir } = this.#dirs;
    const files = this.#files;
    const names = readdirSync(snapDir);
    // currentEpoch -1 means that all data was set aside, so any snapshot came from a leader or an interrupted repair.
    if (this.#epoch('currentEpoch') === -1 && snapshotsIn(names).length > 0) return;
    const all = names.filter((name) => name.startsWith('damaged-')).sort();
    // If setting the data aside was interrupted, it spans several damaged-* directories; the first has the epoch files.
    const first = all.findLastIndex((name) =>
      files.list(path.join(snapDir, name)).some((file) => file.endsWith('Epoch')),
    );
    if (all.length > 0 && !existsSync(path.join(logDir, all.at(-1)!)))
      throw new Error(`${logDir} has no ${all.at(-1)}: check --data-log-dir, or create it empty if the logs are lost`);
    // A start after an interruption then sets the files aside again, instead of taking some of them for the history.
    writeEpochFile(files, snapDir, 'currentEpoch', epochMarks.isBeingSetAside);
    for (const [dir, filesIn] of [
      [logDir, logFilesIn],
      [snapDir, snapshotsIn],
    ] as const)
      for (const aside of all.slice(first).reverse())
        for (const { name } of [...filesIn(files.list(path.join(dir, aside)))].reverse()) {
          const from = path.join(dir, aside, name);
          if (files.list(dir).includes(name)) throw new Error(`${from} cannot be moved back: ${dir} has a ${name} too`);
          files.rename(from, path.join(dir, name));
          this.#actions.push(`${this.#dryRun ? 'would move' : 'moved'} ${from} back to ${dir}`);
        }
  }

  /** Writes a snapshot, so that recovery skips the records whose digests do not match. */
  #acceptDigests(state: RestoredState, lastZxid: Zxid): void {
    const source = snapshotOf(state, { digestEnabled: true, serializeLastZxid: true });
    const chunks: Uint8Array[] = [];
    for (let chunk = source.next(); chunk !== null; chunk = source.next()) chunks.push(Buffer.from(chunk));
    this.#write(path.join(this.#dirs.snapDir, snapshotFileName(lastZxid)), Buffer.concat(chunks));
    this.#losses.push('unknown changes: the tree does not match the digests in the log, and is accepted as it is');
  }

  /**
   * Writes the epoch files. acceptedEpoch never decreases. currentEpoch is at most the epoch of the last zxid, so that
   * a member with a longer history wins elections, unless the caller has compared the members and gives `epochMin`.
   */
  #writeEpochs(lastZxid: Zxid, hasDiverged: boolean, epochMin: number): void {
    const present = epochFilesIn(this.#files, this.#dirs.snapDir);
    if (present.length === 0 && isEmpty(this.#files, this.#directories)) return;
    // A diverged tree must lose the election against an intact member of the same epoch.
    const currentEpoch = (this.currentEpoch = Math.max(epochMin, epochOf(lastZxid) - Number(hasDiverged)));
    const values = {
      currentEpoch,
      acceptedEpoch: Math.max(epochMin, epochOf(lastZxid), ...present.map((name) => this.#epoch(name) ?? 0)),
    };
    for (const name of epochFileNames) {
      writeEpochFile(this.#files, this.#dirs.snapDir, name, values[name]);
      this.#actions.push(
        `${this.#dryRun ? 'would set' : 'set'} ${path.join(this.#dirs.snapDir, name)} to ${values[name]}`,
      );
    }
  }

  /** Reads an epoch file, such as currentEpoch. Undefined if it is missing or holds no epoch. */
  #epoch(name: string): number | undefined {
    const { snapDir } = this.#dirs;
    const epoch = this.#files.list(snapDir).includes(name) ? readEpoch(this.#files, path.join(snapDir, name)) : NaN;
    return epoch <= epochMax ? epoch : undefined;
  }

  #write(file: string, bytes: Uint8Array): void {
    this.#files.writeDurably(file, bytes);
    this.#actions.push(`${this.#dryRun ? 'would write' : 'wrote'} ${file}`);
  }
}
