// The disk operations of a server, one after the other. When one is reported as done, all earlier ones are done too,
// and the core relies on that. Only snapshots are written and read in parallel. After the first error nothing more is
// written, because the state of the disk is unknown.

import { encodeText } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { DiskOp, EpochFile, RecoveryTarget, SnapshotSource } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';
import { copyOf, epochFiles, historyIdFile } from '../log/epoch-files.ts';
import { snapshotsIn } from '../log/file-names.ts';
import type { HistoryDirs } from '../log/files.ts';
import { newestLogFile, recordHistory, withNewLog } from '../log/newest-log.ts';
import { recover } from '../log/recovery.ts';
import { retireHistory } from '../log/retire-history.ts';
import { truncateHistory } from '../log/truncate.ts';
import { LogWriter } from './log-writer.ts';
import { purge } from './purge.ts';
import { SnapshotCancelled, SnapshotFence } from './snapshot-fence.ts';
import type { PendingSnapshot } from './snapshot-fence.ts';
import { run, wait } from './steps.ts';
import type { Steps, Task } from './steps.ts';
import type { Storage } from './storage.ts';
import { writeSnapshot, writeWhole } from './atomic-file.ts';
import type { Compression, StoredFile } from './atomic-file.ts';
import { rosterFile } from '../log/roster-file.ts';

export type Done<T = void> = (error: Error | undefined, value?: T) => void;

interface Job {
  /** Undefined for work that the core has not asked for. */
  readonly op: DiskOp | undefined;
  readonly begin: () => void;
}

/** Jobs in the order in which they were asked for, one at a time. */
class Lane {
  readonly #jobs: Job[] = [];
  #newest: DiskOp = 0;
  #isBusy = false;

  get isIdle(): boolean {
    return this.#jobs.length === 0;
  }

  get length(): number {
    return this.#jobs.length;
  }

  get oldest(): DiskOp | undefined {
    return this.#jobs.find(({ op }) => op !== undefined)?.op;
  }

  add<T>(op: DiskOp | undefined, steps: Steps<T>, done: Done<T>): void {
    // After a restore, a new engine numbers its operations from the start.
    if (this.oldest === undefined) this.#newest = 0;
    invariant((op ?? Infinity) > this.#newest, 'the operations of a disk are numbered in their order', { op });
    this.#newest = op ?? this.#newest;
    const ended: Done<T> = (error, value) => {
      invariant(this.#isBusy && this.#jobs[0].op === op, 'a disk operation ends once, and in its turn');
      this.#jobs.shift();
      this.#isBusy = false;
      done(error, value);
      this.#next();
    };
    this.#jobs.push({ op, begin: () => run(steps, ended) });
    this.#next();
  }

  /** Holds back later jobs until `other` has done the jobs that it has now. */
  waitFor(other: Lane, pause: Task): void {
    let isDone = false;
    let resume: Done | undefined;
    other.add(undefined, wait(pause), () => {
      isDone = true;
      resume?.(undefined);
    });
    const gate: Task = (done) => (isDone ? done(undefined) : void (resume = done));
    this.add(undefined, wait(gate), () => undefined);
  }

  #next(): void {
    if (this.#isBusy || this.#jobs.length === 0) return;
    this.#isBusy = true;
    this.#jobs[0].begin();
  }
}

/** Every operation answers once by `done`, never inside the call that asks for it. */
export class Disk {
  readonly storage: Storage;
  readonly dirs: HistoryDirs;
  readonly #compression: Compression;
  readonly #log: LogWriter;
  readonly #lane = new Lane();
  /** Snapshots, which do not change the history. */
  readonly #beside = new Lane();
  readonly #fence = new SnapshotFence();
  /** The content of the small files beside the snapshots: the epochs, and the place of the latest log. */
  readonly #small = new Map<string, Uint8Array>();
  #hasSnapshot = false;
  /** Requested and not yet durable. */
  #configWrites = 0;
  #failure: Error | undefined;

  /** `compression`: of the snapshots that are written now and then. */
  constructor(storage: Storage, dirs: HistoryDirs, compression: Compression = 'none') {
    this.storage = storage;
    this.dirs = dirs;
    this.#compression = compression;
    this.#log = new LogWriter(storage, dirs.logDir);
  }

  get isIdle(): boolean {
    return this.#lane.isIdle && this.#beside.isIdle;
  }

  /** Operations that are asked for and not done. */
  get queueLength(): number {
    return this.#lane.length + this.#beside.length;
  }

  /** The first operation that is not reported done; Infinity when there is none. */
  get oldestPending(): number {
    return this.#lane.oldest ?? Infinity;
  }

  #do<T>(op: DiskOp | undefined, steps: Steps<T>, done: Done<T>): void {
    this.#lane.add(op, this.#unlessFailed(steps), done);
  }

  *#unlessFailed<T>(steps: Steps<T>): Steps<T> {
    if (this.#failure !== undefined) {
      yield this.storage.pause;
      throw this.#failure;
    }
    try {
      return yield* steps;
    } catch (error) {
      this.#failure = error as Error;
      throw error;
    }
  }

  /** Appends records to the log, the first of them `firstZxid`. */
  append(op: DiskOp, firstZxid: Zxid, records: Uint8Array, done: Done): void {
    this.#do(op, this.#append(firstZxid, records), done);
  }

  *#append(firstZxid: Zxid, records: Uint8Array): Steps {
    const created = yield* this.#log.append(firstZxid, records);
    if (created !== undefined)
      yield* this.#writeSmall(newestLogFile, withNewLog(this.storage.files, this.dirs, created));
  }

  /** A small file beside the snapshots. */
  *#writeSmall(name: string, content: Uint8Array): Steps<StoredFile> {
    const stored = yield* writeWhole(this.storage, `${this.dirs.snapDir}/${name}`, [content]);
    this.#small.set(name, content);
    return stored;
  }

  /** The next append starts a new log file. */
  roll(): void {
    this.#log.roll();
  }

  writeEpoch(op: DiskOp, file: EpochFile, value: number, done: Done<StoredFile>): void {
    invariant(Number.isSafeInteger(value), 'an epoch file holds an integer', { file, value });
    this.#do(op, this.#writeEpoch(file, encodeText(String(value))), done);
  }

  *#writeEpoch(file: EpochFile, content: Uint8Array): Steps<StoredFile> {
    const stored = yield* this.#writeSmall(file, content);
    if (file !== historyIdFile) yield* this.#writeSmall(copyOf(file), content);
    return stored;
  }

  writeRoster(op: DiskOp, text: string, done: Done<StoredFile>): void {
    this.#do(op, this.#writeSmall(rosterFile, encodeText(text)), done);
  }

  /** Cuts the history behind `zxid`. */
  truncate(op: DiskOp, zxid: Zxid, done: Done): void {
    this.#rewrite(
      op,
      zxid,
      this.#whole(() => truncateHistory(this.storage.files, this.dirs, zxid)),
      done,
    );
  }

  /** Restores what the files hold. */
  reload(op: DiskOp, makeTarget: () => RecoveryTarget, done: Done): void {
    this.#rewrite(
      op,
      Infinity,
      this.#whole(() => void recover(this.storage.files, this.dirs, makeTarget)),
      done,
    );
  }

  /** Runs an operation that no snapshot after `lastKept` may outlive. */
  #rewrite<T>(op: DiskOp, lastKept: number, steps: Steps<T>, done: Done<T>): void {
    const mustWait = this.#fence.beginRewrite(lastKept);
    this.#do(op, mustWait ? this.#afterSnapshots(steps) : steps, (error, value) => {
      this.#fence.endRewrite();
      done(error, value);
    });
  }

  *#afterSnapshots<T>(steps: Steps<T>): Steps<T> {
    yield (done) => this.settle(done);
    return yield* steps;
  }

  /** Work on the history as a whole, for which no log file may be open. */
  *#whole(work: () => void): Steps {
    yield* this.#log.close();
    this.#small.delete(newestLogFile);
    yield* this.#still(work);
    // A snapshot beside the traffic may have a name that is not durable yet.
    this.storage.files.syncDir(this.dirs.snapDir);
    recordHistory(this.storage.files, this.dirs);
  }

  /** Everything stands still meanwhile. */
  *#still(work: () => void): Steps {
    yield this.storage.pause;
    work();
  }

  /** Writes configuration files, in its turn. */
  work(op: DiskOp, work: () => void, done: Done): void {
    this.#configWrites++;
    this.#do(op, this.#still(work), (error) => {
      this.#configWrites--;
      done(error);
    });
  }

  /** Replaces the history by a snapshot. The old files are deleted, or moved to the directory `aside`. */
  install(op: DiskOp, source: SnapshotSource, aside: string | undefined, done: Done<StoredFile>): void {
    // Older snapshots stay, unless the history is set aside.
    this.#rewrite(op, aside === undefined ? source.zxid - 1 : -Infinity, this.#install(source, aside), done);
  }

  /** The snapshot is durable before anything goes that it replaces. */
  *#install(source: SnapshotSource, aside: string | undefined): Steps<StoredFile> {
    const stored = yield* writeSnapshot(this.storage, this.dirs.snapDir, source);
    this.#hasSnapshot = true;
    yield* this.#whole(() => retireHistory(this.storage.files, this.dirs, source.zxid, aside));
    return stored;
  }

  /** Writes a snapshot beside the traffic. When that fails, the log still holds everything. */
  snapshot(source: SnapshotSource, done: Done<StoredFile>, compression = this.#compression): void {
    const snapshot = this.#fence.admit(source);
    // A leader applies a reconfiguration without waiting for its own disk, and must not restart with it in a snapshot only.
    if (this.#configWrites > 0 && !snapshot.isCancelled) this.#beside.waitFor(this.#lane, this.storage.pause);
    this.#beside.add(undefined, this.#snapshot(snapshot, compression), (error, file) => {
      this.#fence.release(snapshot);
      done(error, file);
    });
  }

  *#snapshot(snapshot: PendingSnapshot, compression: Compression): Steps<StoredFile> {
    if (!snapshot.isCancelled) return yield* writeSnapshot(this.storage, this.dirs.snapDir, snapshot, compression);
    // Creates no temporary file, because an install may be writing one of the same name.
    yield this.storage.pause;
    snapshot.abandon();
    throw new SnapshotCancelled(snapshot.zxid);
  }

  /** Deletes what is not needed beside the newest `keep` snapshots that can be read. Reading them holds up nothing. */
  purge(keep: number, done: Done<readonly string[]>): void {
    invariant(keep >= 1, 'a purge leaves a snapshot', { keep });
    const inTurn = (removal: Steps<string | undefined>): Steps<string | undefined> =>
      wait<string | undefined>((ended) => this.#lane.add<string | undefined>(undefined, removal, ended));
    run(purge(this.storage, this.dirs, keep, inTurn), done);
  }

  /** Notes which files are there, so that `restoreDeleted` knows what is missing later. */
  rememberFiles(): void {
    const { files } = this.storage;
    const { snapDir } = this.dirs;
    const names = files.list(snapDir);
    this.#hasSnapshot = snapshotsIn(names).length > 0;
    for (const name of [...epochFiles, newestLogFile, rosterFile].filter((file) => names.includes(file)))
      this.#small.set(name, files.read(`${snapDir}/${name}`, 0, files.size(`${snapDir}/${name}`)));
  }

  /**
   * Writes anew what somebody has deleted or replaced from under this server, and answers with the paths. When there are
   * any, the caller has to write a snapshot: older files may be gone as well.
   */
  restoreDeleted(done: Done<readonly string[]>): void {
    this.#lane.add(undefined, this.#restoreDeleted(), done);
  }

  /** Looking changes nothing: it may fail, for lack of file descriptors perhaps, and the disk is still to be trusted. */
  *#restoreDeleted(): Steps<readonly string[]> {
    const { snapDir } = this.dirs;
    const names = yield* wait(this.storage.names(snapDir));
    const isLogInPlace = yield* this.#log.isInPlace();
    // When the log was replaced, the files beside it may come from a copy as well, and be older.
    const lost = [...this.#small.keys()].filter((name) => !isLogInPlace || !names.includes(name));
    const paths = lost.map((name) => `${snapDir}/${name}`);
    if (this.#hasSnapshot && snapshotsIn(names).length === 0) paths.push(`${snapDir}/snapshot.*`);
    if (isLogInPlace && paths.length === 0) return paths;
    return yield* this.#unlessFailed(this.#writeAnew(lost, isLogInPlace, paths));
  }

  *#writeAnew(small: readonly string[], isLogInPlace: boolean, paths: readonly string[]): Steps<readonly string[]> {
    this.storage.files.makeDir(this.dirs.snapDir);
    for (const name of small) yield* this.#writeSmall(name, this.#small.get(name)!);
    return isLogInPlace ? paths : [...paths, yield* this.#log.writeAnew()];
  }

  /** Answers when the snapshots are written that were asked for before. */
  settle(done: Done): void {
    this.#beside.add(undefined, wait(this.storage.pause), done);
  }

  /** Closes the log, after everything that was asked for before. Fails when anything has failed. */
  close(done: Done): void {
    this.#do(undefined, this.#log.close(), done);
  }
}
