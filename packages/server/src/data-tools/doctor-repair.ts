// Makes a damaged data directory start again, at the price of the transactions that cannot be read. Nothing is deleted:
// what is taken away lies in a quarantine folder beside the rest, and what is lost is said.

import * as path from 'node:path';
import {
  LogScanner,
  RecoveryRefused,
  isNewestLog,
  logFilesIn,
  logHeaderBytes,
  newestLogFile,
  recover,
  snapshotsIn,
} from '@corral/core';
import type { RefusalFacts } from '@corral/core';
import { formatZxid } from '@corral/protocol';
import { lockDataDirs } from '../storage/data-lock.ts';
import { diagnose, directoriesOf, emptyTarget, leftoversIn } from './doctor.ts';
import type { DataDirectories, Diagnosis } from './doctor.ts';
import { inspectLog, inspectSnapshot } from './inspect.ts';
import { NodeFiles } from '../storage/node-files.ts';
import { PlannedFiles } from '../storage/planned-files.ts';

export interface Repair {
  /** The changes, in order; empty when nothing was wrong, or when no repair would make the server start. */
  readonly actions: readonly string[];
  /** Description of the lost data; empty when nothing is lost. */
  readonly losses: readonly string[];
  /** The state afterwards. */
  readonly diagnosis: Diagnosis;
}

export interface RepairOptions {
  /** Says what would be done and lost, and changes nothing. */
  readonly dryRun?: boolean;
}

/**
 * Rejects with DataDirInUse while a server runs on the directory. `stamp` names the quarantine folder. Nothing is changed unless
 * the server starts afterwards.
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
    files.carryOut();
    return { ...plan, diagnosis: diagnose(directories) };
  } finally {
    unlock?.();
  }
}

/** Adds the repair to the changes that `files` has planned. */
export const planRepair = (directories: DataDirectories, files: PlannedFiles, stamp: string, dryRun: boolean): Repair =>
  new RepairPlan(directories, files, stamp, dryRun ? intended : done).make();

type Verb = 'move' | 'copy' | 'cut';
const done = (verb: Verb): string => ({ move: 'moved', copy: 'copied', cut: 'cut' })[verb];
const intended = (verb: Verb): string => `would ${verb}`;

/** Deletes what interrupted writes left behind, which nobody reads; the names. Changes nothing when it is a dry run. */
export async function tidyUp(
  directories: DataDirectories,
  { dryRun }: { readonly dryRun: boolean },
): Promise<string[]> {
  const unlock = await lockDataDirs([directories.dataDir, directories.dataLogDir ?? directories.dataDir]);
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
  readonly #snapDir: string;
  readonly #logDir: string;
  readonly #quarantine: string;
  readonly #files: PlannedFiles;
  /** The word for what is done, or would be. */
  readonly #word: (verb: Verb) => string;
  readonly #actions: string[] = [];
  readonly #losses: string[] = [];

  constructor(directories: DataDirectories, files: PlannedFiles, stamp: string, word: (verb: Verb) => string) {
    this.#files = files;
    this.#word = word;
    this.#directories = directories;
    const { snapDir, logDir } = directoriesOf(directories);
    this.#snapDir = snapDir;
    this.#logDir = logDir;
    this.#quarantine = `quarantine-${stamp}`;
  }

  /** Each round removes the first reason not to start. Every round takes a file away, so there is an end. */
  make(): Repair {
    for (let facts = this.#refusal(); facts !== undefined && this.#treat(facts); facts = this.#refusal());
    return { actions: this.#actions, losses: this.#losses, diagnosis: diagnose(this.#directories, this.#files) };
  }

  #refusal(): RefusalFacts | undefined {
    try {
      const dirs = { snapDir: this.#snapDir, logDir: this.#logDir };
      const { missingFile } = recover(this.#files, { ...dirs, readOnly: true }, emptyTarget);
      if (missingFile !== undefined) this.#acceptGap(missingFile);
      return undefined;
    } catch (error) {
      if (error instanceof RecoveryRefused) return error.facts;
      throw error;
    }
  }

  /** False when this is nothing that moving files can cure. */
  #treat(facts: RefusalFacts): boolean {
    const name = path.basename(facts.file);
    if (facts.lostFrom === undefined) return false;
    if (name.startsWith('snapshot.')) return this.#dropSnapshots(facts);
    if (!this.#files.list(path.dirname(facts.file)).includes(name)) return this.#acceptMissing(facts);
    // Elsewhere nothing is damaged: the server was started with another directory for its logs.
    return path.dirname(facts.file) === this.#logDir && this.#cutLog(facts);
  }

  /** An older snapshot stays usable: recovery refused only because it leads to an older state. */
  #dropSnapshots(facts: RefusalFacts): boolean {
    const snapshots = snapshotsIn(this.#files.list(this.#snapDir)).map(({ name }) =>
      inspectSnapshot(this.#files, path.join(this.#snapDir, name)),
    );
    const damaged = snapshots.filter((snapshot) => !snapshot.valid);
    if (damaged.length === snapshots.length || damaged.length === 0) return false;
    for (const { path: file } of damaged) this.#moveAside(file);
    this.#lose(facts, 'what only the damaged snapshot held');
    return true;
  }

  /** The start insists on a log that is gone: it will not, without the note that names it. */
  #acceptMissing(facts: RefusalFacts): boolean {
    this.#moveAside(path.join(this.#snapDir, newestLogFile));
    this.#lose(facts, 'all that was logged since');
    return true;
  }

  #acceptGap(file: string): void {
    this.#moveAside(path.join(this.#snapDir, newestLogFile));
    this.#losses.push(`the transactions that only ${file} held, if any`);
  }

  /** The intact beginning stays under the old name; the rest of the history moves aside whole. */
  #cutLog(facts: RefusalFacts): boolean {
    const { file, offset = 0 } = facts;
    const later = this.#after(file);
    this.#lose(facts, this.#extent(file, later));
    // Latest first: interrupted at any point, what is left is still a directory that refuses or starts, never a gap.
    for (const log of later.reverse()) this.#moveAside(log);
    if (offset <= logHeaderBytes) this.#moveAside(file);
    else this.#keepBeginning(file, offset);
    // In a copy of a directory the note names the original's log, which a start would otherwise ask for.
    if (offset <= logHeaderBytes && isNewestLog(this.#files, this.#snapDir, file))
      this.#moveAside(path.join(this.#snapDir, newestLogFile));
    return true;
  }

  /** The file is replaced in one step, so that its intact transactions are never missing. */
  #keepBeginning(file: string, bytes: number): void {
    const copy = this.#quarantined(file);
    this.#files.copy(file, copy);
    this.#actions.push(`${this.#word('copy')} ${file} to ${copy}`);
    this.#files.truncate(file, bytes);
    this.#actions.push(`${this.#word('cut')} ${file} to its ${bytes} intact bytes`);
  }

  #after(file: string): string[] {
    const logs = logFilesIn(this.#files.list(this.#logDir)).map(({ name }) => path.join(this.#logDir, name));
    return logs.slice(logs.indexOf(file) + 1);
  }

  /** The last transaction that can still be read somewhere, so that the loss has an end. */
  #extent(file: string, later: readonly string[]): string {
    let last = 0;
    for (const log of [file, ...later]) {
      const facts = inspectLog(this.#files, log);
      last = Math.max(last, facts.last ?? 0, this.#lastBehindDamage(log));
    }
    return last === 0 ? 'to the end of the log' : `to ${formatZxid(last)}, the last one that could be seen`;
  }

  #lastBehindDamage(file: string): number {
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

  #lose(facts: RefusalFacts, extent: string): void {
    const from = facts.lostFrom === undefined ? 'some transactions' : `transactions from ${formatZxid(facts.lostFrom)}`;
    this.#losses.push(`${from}, ${extent}`);
  }

  #moveAside(file: string): void {
    const target = this.#quarantined(file);
    this.#files.rename(file, target);
    this.#actions.push(`${this.#word('move')} ${file} to ${target}`);
  }

  /** A free name in the quarantine folder beside `file`. */
  #quarantined(file: string): string {
    const dir = path.join(path.dirname(file), this.#quarantine);
    this.#files.makeDir(dir);
    const taken = new Set(this.#files.list(dir));
    let name = path.basename(file);
    for (let number = 2; taken.has(name); number++) name = `${path.basename(file)}.${number}`;
    return path.join(dir, name);
  }
}
