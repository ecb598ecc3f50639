// Runs a server's disk operations in order. The core relies on one completion implying all earlier ones. Only snapshots
// are written and read in the background. After the first error nothing more is written, because the state of the disk
// is unknown.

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
import { writeSnapshot, writeAtomically } from './atomic-file.ts';
import type { Compression, StoredFile } from './atomic-file.ts';
import { rosterFile } from '../log/roster-file.ts';

export type Done<T = void> = (error: Error | undefined, value?: T) => void;

interface Job {
  /** Number of the disk operation. Undefined for work that the core did not request. */
  readonly op: DiskOp | undefined;
  readonly begin: () => void;
}

/** A FIFO queue that runs one job at a time. */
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
    invariant((op ?? Infinity) > this.#newest, 'disk operations have increasing sequence numbers', { op });
    this.#newest = op ?? this.#newest;
    const ended: Done<T> = (error, value) => {
      invariant(this.#isBusy && this.#jobs[0].op === op, 'disk operations complete once each, in order');
      this.#jobs.shift();
      this.#isBusy = false;
      done(error, value);
      this.#next();
    };
    this.#jobs.push({ op, begin: () => run(steps, ended) });
    this.#next();
  }

  /** Holds back this queue's later jobs until the queue `other` has finished its current ones. */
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

/** Follows the growth of the data files, and may delay an append. */
export interface DiskMeter {
  /** A task that the next append must wait for, if any. */
  beforeAppend(bytes: number): Task | undefined;
  appended(bytes: number): void;
  snapshotBegan(): void;
  /** `bytes` is 0 if the snapshot failed. */
  snapshotEnded(bytes: number): void;
}

/** Every operation calls its `done` exactly once, and never synchronously. */
export class Disk {
  readonly storage: Storage;
  readonly dirs: HistoryDirs;
  meter: DiskMeter | undefined;
  readonly #compression: Compression;
  readonly #log: LogWriter;
  readonly #lane = new Lane();
  /** Queue for background snapshots, which do not change the transaction history. */
  readonly #background = new Lane();
  readonly #fence = new SnapshotFence();
  /** Content of the metadata files (epochs, roster, newestLog), to restore them if they are deleted. */
  readonly #metadata = new Map<string, Uint8Array>();
  #hasSnapshot = false;
  /** Configuration writes that are not yet durable. */
  #configWrites = 0;
  #failure: Error | undefined;

  /** `compression` applies to the periodic snapshots. */
  constructor(storage: Storage, dirs: HistoryDirs, compression: Compression = 'none') {
    this.storage = storage;
    this.dirs = dirs;
    this.#compression = compression;
    this.#log = new LogWriter(storage, dirs.logDir);
  }

  get isIdle(): boolean {
    return this.#lane.isIdle && this.#background.isIdle;
  }

  /** Number of pending operations. */
  get queueLength(): number {
    return this.#lane.length + this.#background.length;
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

  /** Appends encoded transactions to the log. `firstZxid` is the zxid of the first one. */
  append(op: DiskOp, firstZxid: Zxid, records: Uint8Array, done: Done): void {
    this.#do(op, this.#append(firstZxid, records), done);
  }

  *#append(firstZxid: Zxid, records: Uint8Array): Steps {
    const delay = this.meter?.beforeAppend(records.length);
    if (delay !== undefined) yield delay;
    const created = yield* this.#log.append(firstZxid, records);
    this.meter?.appended(records.length);
    if (created !== undefined)
      yield* this.#writeMetadata(newestLogFile, withNewLog(this.storage.files, this.dirs, created));
  }

  /** Writes a metadata file in the snapshot directory. */
  *#writeMetadata(name: string, content: Uint8Array): Steps<StoredFile> {
    const stored = yield* writeAtomically(this.storage, `${this.dirs.snapDir}/${name}`, [content]);
    this.#metadata.set(name, content);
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
    const stored = yield* this.#writeMetadata(file, content);
    if (file !== historyIdFile) yield* this.#writeMetadata(copyOf(file), content);
    return stored;
  }

  writeRoster(op: DiskOp, text: string, done: Done<StoredFile>): void {
    this.#do(op, this.#writeMetadata(rosterFile, encodeText(text)), done);
  }

  /** Removes the transactions after `zxid`. */
  truncate(op: DiskOp, zxid: Zxid, done: Done): void {
    this.#rewrite(
      op,
      zxid,
      this.#withLogClosed(() => truncateHistory(this.storage.files, this.dirs, zxid)),
      done,
    );
  }

  /** Recovers the state from the files again. */
  reload(op: DiskOp, makeTarget: () => RecoveryTarget, done: Done): void {
    this.#rewrite(
      op,
      Infinity,
      this.#withLogClosed(() => void recover(this.storage.files, this.dirs, makeTarget)),
      done,
    );
  }

  /** Runs an operation that rewrites the history, after canceling pending snapshots newer than `lastKept`. */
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

  /** Closes the log, runs `work` on the history's files, and records the new file list. */
  *#withLogClosed(work: () => void): Steps {
    yield* this.#log.close();
    this.#metadata.delete(newestLogFile);
    yield* this.#blocking(work);
    // A background snapshot may have been renamed without a directory sync yet.
    this.storage.files.syncDir(this.dirs.snapDir);
    recordHistory(this.storage.files, this.dirs);
  }

  /** Runs synchronous file I/O. It blocks the event loop, so pending input events are handled first. */
  *#blocking(work: () => void): Steps {
    yield this.storage.pause;
    work();
  }

  /** Queues a write of the configuration files. */
  work(op: DiskOp, work: () => void, done: Done): void {
    this.#configWrites++;
    this.#do(op, this.#blocking(work), (error) => {
      this.#configWrites--;
      done(error);
    });
  }

  /** Replaces the history by a snapshot. The old files are deleted, or moved to the directory `aside`. */
  install(op: DiskOp, source: SnapshotSource, aside: string | undefined, done: Done<StoredFile>): void {
    // Pending snapshots older than `source` may finish, unless the old files are being moved to `aside`.
    this.#rewrite(op, aside === undefined ? source.zxid - 1 : -Infinity, this.#install(source, aside), done);
  }

  /** The snapshot is durable before any file that it replaces is removed. */
  *#install(source: SnapshotSource, aside: string | undefined): Steps<StoredFile> {
    const stored = yield* writeSnapshot(this.storage, this.dirs.snapDir, source);
    this.#hasSnapshot = true;
    yield* this.#withLogClosed(() => retireHistory(this.storage.files, this.dirs, source.zxid, aside));
    this.meter?.appended(stored.bytes);
    return stored;
  }

  /** Writes a snapshot in the background. A failure is not fatal, because the log still holds everything. */
  snapshot(source: SnapshotSource, done: Done<StoredFile>, compression = this.#compression): void {
    this.meter?.snapshotBegan();
    const snapshot = this.#fence.admit(source);
    // Wait for pending configuration writes: a leader applies a reconfig before its own disk has it, and must not
    // restart with the new configuration only in a snapshot.
    if (this.#configWrites > 0 && !snapshot.isCancelled) this.#background.waitFor(this.#lane, this.storage.pause);
    this.#background.add(undefined, this.#snapshot(snapshot, compression), (error, file) => {
      this.#fence.release(snapshot);
      done(error, file);
      this.meter?.snapshotEnded(file?.bytes ?? 0);
    });
  }

  *#snapshot(snapshot: PendingSnapshot, compression: Compression): Steps<StoredFile> {
    if (!snapshot.isCancelled) return yield* writeSnapshot(this.storage, this.dirs.snapDir, snapshot, compression);
    // A cancelled snapshot creates no temporary file: a SNAP from the leader may be writing one of the same name.
    yield this.storage.pause;
    snapshot.abandon();
    throw new SnapshotCancelled(snapshot.zxid);
  }

  /** Deletes the files that the newest `keep` valid snapshots do not need. Verifying them blocks no other operation. */
  purge(keep: number, done: Done<readonly string[]>, keepFrom?: number): void {
    invariant(keep >= 1, 'a purge keeps at least one snapshot', { keep });
    run(
      purge(this.storage, this.dirs, keep, (removal) => this.inTurn(removal), keepFrom),
      done,
    );
  }

  /** Runs `steps` between two other changes of the history. */
  inTurn<T>(steps: Steps<T>): Steps<T> {
    return wait<T>((ended) => this.#lane.add(undefined, steps, ended));
  }

  /** Records which data files exist, so that `restoreDeleted` can detect an external deletion. */
  rememberFiles(): void {
    const { files } = this.storage;
    const { snapDir } = this.dirs;
    const names = files.list(snapDir);
    this.#hasSnapshot = snapshotsIn(names).length > 0;
    for (const name of [...epochFiles, newestLogFile, rosterFile].filter((file) => names.includes(file)))
      this.#metadata.set(name, files.read(`${snapDir}/${name}`, 0, files.size(`${snapDir}/${name}`)));
  }

  /**
   * Rewrites files that were deleted or replaced while the server ran, and returns their paths. If there are any, the
   * caller must write a snapshot, because older files may be gone too.
   */
  restoreDeleted(done: Done<readonly string[]>): void {
    this.#lane.add(undefined, this.#restoreDeleted(), done);
  }

  /** Rewrites data files that were deleted externally. A failed check, as with EMFILE, is not a disk failure. */
  *#restoreDeleted(): Steps<readonly string[]> {
    const { snapDir } = this.dirs;
    const names = yield* wait(this.storage.names(snapDir));
    const isLogInPlace = yield* this.#log.isInPlace();
    // If another process deleted or replaced the open log file, the metadata files may be stale copies too.
    const lost = [...this.#metadata.keys()].filter((name) => !isLogInPlace || !names.includes(name));
    const paths = lost.map((name) => `${snapDir}/${name}`);
    if (this.#hasSnapshot && snapshotsIn(names).length === 0) paths.push(`${snapDir}/snapshot.*`);
    if (isLogInPlace && paths.length === 0) return paths;
    return yield* this.#unlessFailed(this.#recreate(lost, isLogInPlace, paths));
  }

  *#recreate(metadata: readonly string[], isLogInPlace: boolean, paths: readonly string[]): Steps<readonly string[]> {
    this.storage.files.makeDir(this.dirs.snapDir);
    for (const name of metadata) yield* this.#writeMetadata(name, this.#metadata.get(name)!);
    return isLogInPlace ? paths : [...paths, yield* this.#log.recreate()];
  }

  /** Calls back when all snapshots requested so far have finished. */
  settle(done: Done): void {
    this.#background.add(undefined, wait(this.storage.pause), done);
  }

  /** Closes the log after all pending operations. Fails if any operation has failed. */
  close(done: Done): void {
    this.#do(undefined, this.#log.close(), done);
  }
}
