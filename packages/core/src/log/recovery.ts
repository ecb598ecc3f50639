// Recovery at startup: loads the newest valid snapshot, then replays the later transactions from the log. A torn tail
// is truncated and reported. Any other fault refuses the start, with the cause, the possible loss and advice. A refused
// start changes nothing on disk; a successful one makes every file that it used durable.

import { ProtocolError, epochOf, formatZxid, zxidZero } from '@corral/protocol';
import type { Acl, SessionId, Zxid } from '@corral/protocol';
import { follows } from '../base/continuity.ts';
import { logFilesIn, logsAfter, snapshotsIn } from './file-names.ts';
import type { NamedFile } from './file-names.ts';
import type { Files, HistoryDirs } from './files.ts';
import * as faults from './log-faults.ts';
import { logHeaderBytes } from './log-codec.ts';
import { LogScanner, logSourceOf } from './log-scanner.ts';
import type { LogEnd, LogRecord } from './log-scanner.ts';
import { checkNewestLog, isNewestLog, missingLogs, newerSnapshot } from './newest-log.ts';
import { RecoveryRefused } from './recovery-refused.ts';
import type { RefusalFacts } from './recovery-refused.ts';
import { Repairs } from './repairs.ts';
import type { SnapshotNode } from './snapshot-node.ts';
import { SnapshotReader } from './snapshot-reader.ts';
import type { SnapshotSummary } from './snapshot-reader.ts';
import { errorTxnType, peekType, readTxnPayload } from './txn-codec.ts';
import type { TxnRecord } from './txn-codec.ts';
import type { Txn, TxnDigest, TxnHeader } from './txn.ts';

/** Receives the recovered state. A target is discarded if its snapshot fails to load. */
export interface RecoveryTarget {
  session(id: SessionId, timeoutMs: number): void;
  acl(id: number, acl: readonly Acl[]): void;
  /** `node` is valid only during the call. Throws ProtocolError if it cannot be inserted. */
  node(node: SnapshotNode): void;
  /** Called after each batch of nodes. May throw for any node of the batch. */
  nodesRead?(): void;
  /** Called once the snapshot is verified. `zxid` is from its file name, and replay starts after it. */
  snapshotDone(snapshot: { readonly zxid: Zxid; readonly digest?: SnapshotSummary['digest'] }): void;
  /** Replays one logged transaction. `payload` is valid only during the call. */
  txn(header: TxnHeader, txn: Txn, digest?: TxnDigest, payload?: Uint8Array): void;
  /** The epoch of the last replayed transaction with counter 0, which only a standalone server logs. */
  readonly standaloneEpoch?: number;
}

export interface RecoveryOptions extends HistoryDirs {
  /** False with forceSync=no, where a power loss may take any part of the open log. */
  readonly forceSync?: boolean;
  /** Replay a log from nothing when there is no snapshot at all (snapshot.trust.empty). */
  readonly trustEmptySnapshot?: boolean;
  /** Refuse a `missingFile`, because no leader can replace this history. */
  readonly needsAllFiles?: boolean;
  /** For tools: neither repair nor sync any file. */
  readonly readOnly?: boolean;
  /** Reports recovery progress after every file, and periodically within a long log. */
  readonly progress?: (step: { readonly file: string; readonly replayed: number }) => void;
}

export interface RecoveryResult<T> {
  /** A recorded file that is missing or empty although the zxids show no gap. Such a history must not be served. */
  readonly missingFile: string | undefined;
  readonly target: T;
  /** Zxid of the last recovered transaction; 0 if there is none. */
  readonly lastZxid: Zxid;
  /** The snapshot that was loaded. Undefined for an empty directory, or a log replayed with snapshot.trust.empty. */
  readonly snapshotFile: string | undefined;
  readonly snapshotZxid: Zxid | undefined;
  readonly replayed: number;
  /** Messages for the operator: skipped snapshots, truncated tails, removed empty files. */
  readonly notes: readonly string[];
}

/** Transactions between two reports of progress. */
const progressEvery = 50_000;

interface Loaded<T> {
  readonly target: T;
  readonly snapshot: NamedFile | undefined;
  /** Newer snapshots that were unreadable. The log must reach their zxids. */
  readonly skipped: readonly NamedFile[];
}

/** Restores the state of a data directory. Throws RecoveryRefused, or the error of a failing disk. */
export function recover<T extends RecoveryTarget>(
  files: Files,
  options: RecoveryOptions,
  makeTarget: () => T,
): RecoveryResult<T> {
  return new Recovery(files, options, makeTarget).run();
}

class Recovery<T extends RecoveryTarget> {
  readonly #files: Files;
  readonly #options: RecoveryOptions;
  readonly #makeTarget: () => T;
  readonly #repairs: Repairs;
  /** A snapshot was skipped because the disk could not read it. */
  #diskFailed = false;
  #last: Zxid = zxidZero;
  #replayed = 0;
  /** Logs that were read and hold no record. */
  readonly #empty = new Set<NamedFile>();
  /** Zxid of the last log record read, even if the snapshot already covered it. */
  #lastInLog: Zxid = zxidZero;

  constructor(files: Files, options: RecoveryOptions, makeTarget: () => T) {
    this.#files = files;
    this.#options = options;
    this.#makeTarget = makeTarget;
    this.#repairs = new Repairs(files, options);
  }

  run(): RecoveryResult<T> {
    const { snapDir, logDir } = this.#options;
    this.#checkDirs();
    const logs = logFilesIn(this.#files.list(logDir));
    const loaded = this.#loadSnapshot(snapshotsIn(this.#files.list(snapDir)), logs);
    this.#last = loaded.snapshot?.zxid ?? zxidZero;
    const from = this.#last;
    checkNewestLog(this.#files, this.#options, from);
    const newer = newerSnapshot(this.#files, this.#options, from);
    const unproven = new Set<number>([...loaded.skipped, ...(newer ? [newer] : [])].map(({ zxid }) => zxid));
    const needed = logsAfter(logs, this.#last);
    needed.forEach((log, index) => {
      const following = needed.slice(index + 1).find((later) => this.#hasRecords(later));
      this.#replayFile(log, following, loaded.target, unproven);
    });
    this.#checkSkipped(loaded, unproven);
    const present = logs.filter((log) => !this.#empty.has(log));
    const lost = missingLogs(this.#files, this.#options, from, present).at(0);
    const missingFile =
      newer && unproven.has(newer.zxid) ? `${snapDir}/${newer.name}` : lost && `${logDir}/${lost.name}`;
    if (missingFile !== undefined && this.#options.needsAllFiles === true)
      throw this.#damage(faults.missing(missingFile));
    this.#retireCoveredLogs(logs, loaded);
    if (this.#options.readOnly !== true) this.#repairs.settle(missingFile === undefined);
    return {
      missingFile,
      target: loaded.target,
      lastZxid: this.#last,
      snapshotFile: loaded.snapshot?.name,
      snapshotZxid: loaded.snapshot?.zxid,
      replayed: this.#replayed,
      notes: this.#repairs.notes,
    };
  }

  /**
   * Removes logs that end before a snapshot received from a leader. New records start after the snapshot, so the old
   * files would later look like a gap.
   */
  #retireCoveredLogs(logs: readonly NamedFile[], { snapshot, skipped }: Loaded<T>): void {
    if (snapshot === undefined || this.#replayed > 0 || skipped.length > 0 || this.#lastInLog >= snapshot.zxid) return;
    if (this.#lastInLog === zxidZero) return;
    const why = `ends before the snapshot ${snapshot.name}, which covers all of its transactions`;
    for (const { name } of [...logs].reverse()) this.#repairs.remove(`${this.#options.logDir}/${name}`, why);
  }

  /** A file in the wrong directory means that dataDir or dataLogDir has changed since it was written. */
  #checkDirs(): void {
    const { snapDir, logDir } = this.#options;
    if (snapDir === logDir) return;
    const strayLog = logFilesIn(this.#files.list(snapDir))[0];
    const straySnapshot = snapshotsIn(this.#files.list(logDir))[0];
    if (strayLog === undefined && straySnapshot === undefined) return;
    const file = strayLog ? `${snapDir}/${strayLog.name}` : `${logDir}/${straySnapshot?.name}`;
    throw new RecoveryRefused({
      file,
      problem: strayLog ? 'a transaction log is in the snapshot directory' : 'a snapshot is in the log directory',
      advice:
        'set dataDir and dataLogDir as they were when the data was written, or move the file to the other directory',
    });
  }

  #loadSnapshot(snapshots: readonly NamedFile[], logs: readonly NamedFile[]): Loaded<T> {
    const skipped: NamedFile[] = [];
    for (const snapshot of [...snapshots].reverse()) {
      const target = this.#makeTarget();
      const path = `${this.#options.snapDir}/${snapshot.name}`;
      try {
        const { digest } = readSnapshotInto(this.#files, path, target);
        target.snapshotDone({ zxid: snapshot.zxid, ...(digest && { digest }) });
        this.#repairs.uses(path);
        return { target, snapshot, skipped };
      } catch (error) {
        if (!isDamage(error)) throw error;
        if (!(error instanceof ProtocolError)) this.#diskFailed = true;
        this.#repairs.notes.push(`snapshot ${path} cannot be used (${error.message}); trying an older snapshot`);
        skipped.push(snapshot);
      }
    }
    if (skipped.length > 0) throw this.#noGoodSnapshot(skipped);
    this.#checkEmpty(logs);
    return { target: this.#makeTarget(), snapshot: undefined, skipped };
  }

  /** A read error may be temporary, so a failing disk does not count as damage. */
  #damage(facts: RefusalFacts): RecoveryRefused {
    return new RecoveryRefused({ ...facts, isDamage: !this.#diskFailed });
  }

  #noGoodSnapshot(skipped: readonly NamedFile[]): RecoveryRefused {
    return this.#damage({
      file: `${this.#options.snapDir}/${skipped[0]?.name}`,
      problem: `none of the ${skipped.length} snapshots can be read: ${this.#repairs.notes.join('; ')}`,
      advice:
        'restore a snapshot from a backup, or empty this directory and let the server fetch its data from the ensemble',
    });
  }

  /** No snapshot: fine for a new directory, but a log alone may lack its beginning. */
  #checkEmpty(logs: readonly NamedFile[]): void {
    if (this.#options.trustEmptySnapshot === true) return;
    const holding = logs.find((log) => this.#hasRecords(log));
    if (holding === undefined) return;
    throw new RecoveryRefused({
      file: `${this.#options.logDir}/${holding.name}`,
      problem: 'there are transactions but no snapshot to replay them on',
      advice: 'restore the snapshots, or set snapshot.trust.empty=true when the log is known to hold everything',
    });
  }

  #hasRecords({ name }: NamedFile): boolean {
    return this.#scan(`${this.#options.logDir}/${name}`).next() !== undefined;
  }

  #scan(path: string): LogScanner {
    return new LogScanner(logSourceOf(this.#files, path));
  }

  #replayFile(log: NamedFile, following: NamedFile | undefined, target: T, unproven: Set<number>): void {
    const path = `${this.#options.logDir}/${log.name}`;
    this.#repairs.uses(path);
    const scanner = this.#scan(path);
    let previous = -1;
    for (;;) {
      const record = scanner.next();
      if (record !== undefined) {
        if (isRepeatedError(record, Math.max(previous, this.#lastInLog))) continue;
        if (record.zxid <= previous) throw this.#damage(faults.outOfOrder(path, record, previous));
        if (previous === this.#last && leavesOut(record.zxid, previous))
          throw this.#damage(faults.leftOut(path, record, this.#last));
        previous = record.zxid;
        unproven.delete(record.zxid);
        this.#lastInLog = record.zxid;
        if (record.zxid > this.#last) this.#replay(path, record, target);
        else if (this.#replayed > 0) throw this.#damage(faults.outOfOrder(path, record, this.#last));
        continue;
      }
      if (!this.#skipsOldDamage(path, scanner)) break;
    }
    this.#options.progress?.({ file: path, replayed: this.#replayed });
    if (previous < 0 && scanner.ending.kind !== 'damaged') this.#checkWasEmpty(path, log);
    this.#settleEnding(path, log, following, scanner.ending);
    const { ending, openFrom = 0 } = scanner;
    const isContinued = following !== undefined && following.zxid <= this.#last + 1;
    if (ending.offset < openFrom && !isContinued && this.#options.forceSync !== false)
      throw this.#damage(faults.cutShort(path, ending.offset, openFrom, this.#last));
    if (scanner.openFrom !== undefined && following === undefined) this.#repairs.close(path);
  }

  /**
   * The `newestLog` file names a log only once it has durable records. If it is now empty, a snapshot must cover them.
   */
  #checkWasEmpty(path: string, log: NamedFile): void {
    this.#empty.add(log);
    if (log.zxid > this.#last && isNewestLog(this.#files, this.#options, path))
      throw this.#damage(faults.emptied(path, log.zxid));
  }

  /** Skips damage that affects only transactions which the snapshot contains. */
  #skipsOldDamage(path: string, scanner: LogScanner): boolean {
    const end = scanner.ending;
    if (end.kind !== 'damaged' || end.next === undefined || this.#replayed > 0) return false;
    if (end.next.zxid > this.#last + 1) return false;
    this.#repairs.notes.push(
      `${path} is damaged at offset ${end.offset} (${end.reason}), before the snapshot: nothing is lost`,
    );
    return scanner.resume();
  }

  #replay(path: string, record: LogRecord, target: T): void {
    const { zxid } = record;
    if (!follows(zxid, this.#last)) throw this.#damage(faults.gap(path, record, this.#last));
    const { header, txn, digest } = decode(path, record);
    target.txn(header, txn, digest, record.bytes.subarray(record.start, record.payloadEnd));
    this.#last = zxid;
    this.#replayed += 1;
    if (this.#replayed % progressEvery === 0) this.#options.progress?.({ file: path, replayed: this.#replayed });
  }

  #settleEnding(path: string, log: NamedFile, following: NamedFile | undefined, end: LogEnd): void {
    switch (end.kind) {
      case 'clean':
      case 'padding':
        if (end.offset === logHeaderBytes && following === undefined)
          this.#repairs.remove(path, 'holds no transaction');
        else if (following === undefined) this.#repairs.confirmLastBatch(path, end.offset);
        return;
      case 'empty':
        return this.#emptyFile(path, following);
      case 'torn':
        return this.#tornTail(path, following, end);
      case 'damaged':
        throw this.#damage(faults.damaged(path, end, this.#last));
      case 'header':
        if (this.#cutInHeader(path, log, following)) return this.#emptyFile(path, following);
        throw this.#damage({
          file: path,
          offset: 0,
          lostFrom: log.zxid,
          problem: end.reason,
          advice: `restore the file from a backup, ${faults.orRepair}`,
        });
    }
  }

  /**
   * A crash or a full disk can leave a new log with a partial or zeroed header. A snapshot may be newer than such a
   * file, because a quorum can commit its transactions while the local disk is still writing.
   */
  #cutInHeader(path: string, log: NamedFile, following: NamedFile | undefined): boolean {
    const size = this.#files.size(path);
    const isUnfinished = following === undefined && !isNewestLog(this.#files, this.#options, path);
    if (size < logHeaderBytes && (isUnfinished || log.zxid > this.#last)) return true;
    for (let offset = 0; offset < size; offset += 1 << 20) {
      if (this.#files.read(path, offset, 1 << 20).some((byte) => byte !== 0)) return false;
    }
    return true;
  }

  #emptyFile(path: string, following: NamedFile | undefined): void {
    if (following !== undefined) {
      this.#repairs.notes.push(`${path} is empty; the log continues in the next file`);
      return;
    }
    this.#repairs.remove(path, 'is empty: the server stopped while creating the file');
  }

  /** A torn tail before a later log is safe: losing an acknowledged transaction would show as a gap in the zxids. */
  #tornTail(path: string, following: NamedFile | undefined, end: LogEnd & { kind: 'torn' }): void {
    const where = `${path} ends at offset ${end.offset} in an unfinished write (${end.reason})`;
    if (following !== undefined) {
      this.#repairs.notes.push(`${where}; the log continues in ${following.name}`);
      return;
    }
    if (end.offset <= logHeaderBytes)
      return this.#repairs.remove(path, `holds only an unfinished write (${end.reason})`);
    this.#repairs.notes.push(`${where}; truncated there, the last transaction is ${formatZxid(this.#last)}`);
    this.#repairs.cut(path, end.offset);
  }

  /** Skipping an unreadable snapshot loses nothing only if the replayed log contains its zxid. */
  #checkSkipped(loaded: Loaded<T>, unproven: ReadonlySet<number>): void {
    const missing = loaded.skipped.find((snapshot) => unproven.has(snapshot.zxid));
    if (missing === undefined) return;
    throw this.#damage({
      file: `${this.#options.snapDir}/${missing.name}`,
      lostFrom: (this.#last + 1) as Zxid,
      problem: `the snapshot cannot be read, and the log does not lead from an older one through ${formatZxid(missing.zxid)}`,
      advice: 'restore it from a backup, or empty this directory and let the server fetch its data from the ensemble',
    });
  }
}

/**
 * Apache 3.9 answers a request that it cannot decode with an error transaction, and gives it the zxid of the transaction
 * before. It changes nothing.
 */
const isRepeatedError = ({ zxid, bytes, start }: LogRecord, previous: number): boolean =>
  zxid === previous && peekType(bytes, start) === errorTxnType;

function decode(path: string, record: LogRecord): TxnRecord {
  try {
    return readTxnPayload(record.bytes, record.start, record.payloadEnd);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    throw new RecoveryRefused(faults.unknownKind(path, record, error.message));
  }
}

const leavesOut = (zxid: Zxid, last: number): boolean => epochOf(zxid) === epochOf(last as Zxid) && zxid > last + 1;

/** Loads one snapshot. Throws if a checksum does not match. */
export function readSnapshotInto(
  files: Files,
  path: string,
  target: Pick<RecoveryTarget, 'session' | 'acl' | 'node'>,
): SnapshotSummary {
  const reader = new SnapshotReader(target);
  for (const chunk of files.readSnapshot(path)) reader.push(chunk);
  return reader.finish();
}

/** True for corrupt content or EIO. Falling back to an older file would not help with errors like EACCES or EMFILE. */
function isDamage(error: unknown): error is Error {
  return error instanceof ProtocolError || (error instanceof Error && 'code' in error && error.code === 'EIO');
}
