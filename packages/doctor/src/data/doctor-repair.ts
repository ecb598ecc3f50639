// Makes a corrupt data directory usable again by dropping the unreadable transactions, and reports the loss. Files are
// moved to a quarantine directory, never deleted.

import * as path from 'node:path';
import {
  LogScanner,
  RecoveryRefused,
  cutLog,
  isNewestLog,
  logFilesIn,
  logHeaderBytes,
  newestLogFiles,
  recover,
  snapshotsIn,
} from '@corral/core';
import type { HistoryDirs, RefusalFacts } from '@corral/core';
import { formatZxid } from '@corral/protocol';
import { NodeFiles, PlannedFiles, lockDataDirs } from '@corral/storage';
import { diagnose, directoriesOf, emptyTarget, leftoversIn } from './doctor.ts';
import type { DataDirectories, Diagnosis } from './doctor.ts';
import { inspectLog, inspectSnapshot } from './inspect.ts';

export interface Repair {
  /** The changes, in order; empty when nothing was wrong, or when no repair would make the server start. */
  readonly actions: readonly string[];
  /** Description of the lost data; empty when nothing is lost. */
  readonly losses: readonly string[];
  /** The diagnosis after the repair. */
  readonly diagnosis: Diagnosis;
}

export interface RepairOptions {
  /** Reports the actions and losses without changing anything. */
  readonly dryRun?: boolean;
}

/**
 * Repairs a corrupt data directory. Changes nothing unless a server could start afterward. `stamp` names the quarantine
 * directory. Rejects with DataDirInUse if a server is running on the directory.
 */
export async function repair(
  directories: DataDirectories,
  stamp: string,
  { dryRun = false }: RepairOptions = {},
): Promise<Repair> {
  const files = new PlannedFiles(new NodeFiles());
  const unlock = dryRun
    ? undefined
    : await lockDataDirs([directories.dataDir, directories.dataLogDir ?? directories.dataDir]);
  try {
    const plan = planRepair(directories, files, stamp, dryRun);
    if (!plan.diagnosis.starts) return { actions: [], losses: [], diagnosis: diagnose(directories) };
    if (dryRun) return plan;
    files.apply();
    return { ...plan, diagnosis: diagnose(directories) };
  } finally {
    unlock?.();
  }
}

/** Plans the repair of a data directory in the overlay `files`, without changing the disk. */
export const planRepair = (directories: DataDirectories, files: PlannedFiles, stamp: string, dryRun: boolean): Repair =>
  new RepairPlan(directories, files, stamp, dryRun ? intended : done).make();

type Verb = 'move' | 'copy' | 'cut';
const done = (verb: Verb): string => ({ move: 'moved', copy: 'copied', cut: 'cut' })[verb];
const intended = (verb: Verb): string => `would ${verb}`;

/** Deletes the temporary files of interrupted writes and returns their paths. A dry run only lists them. */
export async function tidyUp(
  directories: DataDirectories,
  { dryRun }: { readonly dryRun: boolean },
): Promise<string[]> {
  const unlock = await lockDataDirs([directories.dataDir, directories.dataLogDir ?? directories.dataDir], { dryRun });
  try {
    const { snapDir, logDir } = directoriesOf(directories);
    const files = new NodeFiles();
    const leftovers = [...new Set([snapDir, logDir])].flatMap((dir) => leftoversIn(files, dir));
    if (!dryRun) leftovers.forEach((file) => files.remove(file));
    return leftovers;
  } finally {
    unlock();
  }
}

class RepairPlan {
  readonly #directories: DataDirectories;
  readonly #dirs: HistoryDirs;
  readonly #quarantine: string;
  readonly #files: PlannedFiles;
  /** Conjugates a verb: "moved", or "would move" in a dry run. */
  readonly #conjugate: (verb: Verb) => string;
  readonly #actions: string[] = [];
  readonly #losses: string[] = [];

  constructor(directories: DataDirectories, files: PlannedFiles, stamp: string, conjugate: (verb: Verb) => string) {
    this.#files = files;
    this.#conjugate = conjugate;
    this.#directories = directories;
    this.#dirs = directoriesOf(directories);
    this.#quarantine = `quarantine-${stamp}`;
  }

  /**
   * Fixes the first recovery error, repeatedly, until none is left or fixable. Every fix removes data, so this ends.
   */
  make(): Repair {
    for (let facts = this.#refusal(); facts !== undefined && this.#fix(facts); facts = this.#refusal());
    return { actions: this.#actions, losses: this.#losses, diagnosis: diagnose(this.#directories, this.#files) };
  }

  #refusal(): RefusalFacts | undefined {
    try {
      const { missingFile } = recover(this.#files, { ...this.#dirs, readOnly: true }, emptyTarget);
      if (missingFile !== undefined) this.#acceptGap(missingFile);
      return undefined;
    } catch (error) {
      if (error instanceof RecoveryRefused) return error.facts;
      throw error;
    }
  }

  /** Repairs one recovery error by quarantining or truncating files. Returns false if that cannot fix it. */
  #fix(facts: RefusalFacts): boolean {
    const name = path.basename(facts.file);
    if (facts.lostFrom === undefined) return false;
    if (name.startsWith('snapshot.')) return this.#dropSnapshots(facts);
    if (!this.#files.list(path.dirname(facts.file)).includes(name)) return this.#acceptMissing(facts);
    // A file outside logDir is not corrupt: the server was run with a different dataLogDir.
    return path.dirname(facts.file) === this.#dirs.logDir && this.#truncateLog(facts);
  }

  /** Quarantines corrupt snapshots, so that recovery accepts an older one. False if all or none are corrupt. */
  #dropSnapshots(facts: RefusalFacts): boolean {
    const snapshots = snapshotsIn(this.#files.list(this.#dirs.snapDir)).map(({ name }) =>
      inspectSnapshot(this.#files, path.join(this.#dirs.snapDir, name)),
    );
    const damaged = snapshots.filter((snapshot) => !snapshot.valid);
    if (damaged.length === snapshots.length || damaged.length === 0) return false;
    for (const { path: file } of damaged) this.#moveAside(file);
    this.#recordLoss(facts, 'which only the damaged snapshot held');
    return true;
  }

  /** Accepts the loss of the newest log by removing the marker file that refers to it. */
  #acceptMissing(facts: RefusalFacts): boolean {
    this.#forgetNewestLog();
    this.#recordLoss(facts, 'all that was logged since');
    return true;
  }

  #acceptGap(file: string): void {
    this.#forgetNewestLog();
    this.#losses.push(`the transactions that only ${file} held, if any`);
  }

  /** Keeps the intact prefix of the corrupt log, and quarantines the rest and all later logs. */
  #truncateLog(facts: RefusalFacts): boolean {
    const { file, offset = 0 } = facts;
    const later = this.#logsAfter(file);
    this.#recordLoss(facts, this.#extent(file, later, facts.lostFrom));
    // Quarantine the newest log first, so that an interruption never leaves a gap in the history.
    for (const log of later.reverse()) this.#moveAside(log);
    if (offset <= logHeaderBytes) this.#moveAside(file);
    else this.#keepPrefix(file, offset);
    // In a copied directory, the newest-log marker still names the original's log, which recovery would require.
    if (offset <= logHeaderBytes && isNewestLog(this.#files, this.#dirs, file)) this.#forgetNewestLog();
    return true;
  }

  /** Backs up a log and cuts it to `bytes`. The replacement is atomic, so a crash loses no intact transaction. */
  #keepPrefix(file: string, bytes: number): void {
    const copy = this.#quarantined(file);
    this.#files.copy(file, copy);
    this.#actions.push(`${this.#conjugate('copy')} ${file} to ${copy}`);
    cutLog(this.#files, file, bytes);
    this.#actions.push(`${this.#conjugate('cut')} ${file} to its ${bytes} intact bytes`);
  }

  #logsAfter(file: string): string[] {
    const logs = logFilesIn(this.#files.list(this.#dirs.logDir)).map(({ name }) => path.join(this.#dirs.logDir, name));
    return logs.slice(logs.indexOf(path.normalize(file)) + 1);
  }

  /** Describes the upper bound of the loss: the last zxid that is still readable. */
  #extent(file: string, later: readonly string[], lostFrom = 1): string {
    let last = 0;
    for (const log of [file, ...later]) {
      const facts = inspectLog(this.#files, log);
      last = Math.max(last, facts.last ?? 0, this.#lastZxidAfterDamage(log));
    }
    return last < lostFrom ? 'to the end of the log' : `to ${formatZxid(last)}, the last one that is readable`;
  }

  #lastZxidAfterDamage(file: string): number {
    const scanner = new LogScanner({
      size: this.#files.size(file),
      read: (at, length) => this.#files.read(file, at, length),
    });
    let last = 0;
    do {
      for (let record = scanner.next(); record !== undefined; record = scanner.next()) last = record.zxid;
    } while (scanner.resume());
    return last;
  }

  #recordLoss(facts: RefusalFacts, extent: string): void {
    const from = facts.lostFrom === undefined ? 'some transactions' : `transactions from ${formatZxid(facts.lostFrom)}`;
    this.#losses.push(`${from}, ${extent}`);
  }

  #forgetNewestLog(): void {
    for (const file of newestLogFiles(this.#files, this.#dirs)) this.#moveAside(file);
  }

  #moveAside(file: string): void {
    const target = this.#quarantined(file);
    this.#files.rename(file, target);
    this.#actions.push(`${this.#conjugate('move')} ${file} to ${target}`);
  }

  /** An unused path in the quarantine directory next to `file`. */
  #quarantined(file: string): string {
    const dir = path.join(path.dirname(file), this.#quarantine);
    this.#files.makeDir(dir);
    const taken = new Set(this.#files.list(dir));
    let name = path.basename(file);
    for (let number = 2; taken.has(name); number++) name = `${path.basename(file)}.${number}`;
    return path.join(dir, name);
  }
}
