// Visits the transaction log's records in zxid order, and verifies their checksums and that none is missing. A replay
// skips most records, so nothing is allocated per record.

import { logHeaderBytes, readTxnPayload, recordPrefixBytes, treeDigestVersion, txnHeaderBytes } from '@corral/core';
import type { SnapshotSink, TxnDigest, TxnRecord } from '@corral/core';
import { ProtocolError, adler32, counterOf, epochOf, formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { GapError, HistoryError, readSnapshot, replayState } from './archive.ts';
import type { Archive, StoredSnapshot } from './archive.ts';

/** Offsets in a transaction header. */
const [zxidAt, timeAt, typeAt] = [12, 20, 28];
const missing = 'transactions are missing, because a log file was lost or the server received a snapshot instead';
/** When Apache receives a snapshot, it keeps its old log, including proposals that the new leader dropped. */
const maybeUncommitted = '. The last transactions before this gap may never have been committed';

/** A zxid with counter 0 names the state at the start of an epoch, not a transaction. */
export const isEpochStart = (zxid: number): boolean => counterOf(zxid as Zxid) === 0;

const ignored: SnapshotSink = { session: () => undefined, acl: () => undefined, node: () => undefined };

const longAt = (view: DataView, at: number): number => view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4);

/** Called for each transaction log record. Returns false to stop reading. */
type Visitor = (record: LogWalk) => boolean;

export class LogWalk {
  readonly #archive: Archive;
  readonly #upTo: number;
  /** The zxids of the current record and of the one before it. */
  zxid: number;
  previous: number;
  /** The payload of the current record is bytes[start, end). */
  bytes: Uint8Array = new Uint8Array(0);
  view: DataView = new DataView(this.bytes.buffer);
  start = 0;
  end = 0;
  #expected: number;
  #isDone: boolean;

  constructor(archive: Archive, after: number, upTo: number) {
    this.#archive = archive;
    this.#upTo = upTo;
    this.zxid = this.previous = after;
    this.#expected = after + 1;
    this.#isDone = after >= upTo;
  }

  get time(): number {
    return longAt(this.view, this.start + timeAt);
  }

  get type(): number {
    return this.view.getInt32(this.start + typeAt);
  }

  /** Decodes the current record. Node data is not copied: it points into `bytes`. */
  decode(): TxnRecord {
    return readTxnPayload(this.bytes, this.start, this.end, 'inPlace');
  }

  /** Throws GapError at a missing or damaged record, and HistoryError if the history skips the zxid `upTo`. */
  async run(visit: Visitor): Promise<void> {
    try {
      for (let from = this.zxid; !this.#isDone; from = await this.#nextEpochStart(Math.max(from, this.zxid))) {
        for await (const chunk of this.#archive.log(from)) {
          await this.#read(chunk, visit);
          if (this.#isDone) return;
        }
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      throw new GapError(this.#expected > this.zxid ? this.zxid : this.previous, error.message);
    }
  }

  async #read(chunk: Uint8Array, visit: Visitor): Promise<void> {
    const view = new DataView(chunk.buffer, chunk.byteOffset, chunk.length);
    let at = this.#visitConsecutive(chunk, view, logHeaderBytes, visit);
    while (at < chunk.length && !this.#isDone) {
      const start = at + recordPrefixBytes;
      await this.#enterEpoch(readTxnPayload(chunk, start, start + view.getInt32(start - 4)), at === logHeaderBytes);
      at = this.#visitConsecutive(chunk, view, at, visit);
    }
  }

  /** Returns the offset of the first record that was not visited. */
  #visitConsecutive(bytes: Uint8Array, view: DataView, from: number, visit: Visitor): number {
    let at = from;
    while (at < bytes.length && !this.#isDone) {
      const start = at + recordPrefixBytes;
      const end = start + txnHeaderBytes > bytes.length ? start : start + view.getInt32(start - 4);
      if (end < start + txnHeaderBytes || end >= bytes.length)
        throw new ProtocolError('a transaction log record is cut off');
      const zxid = longAt(view, start + zxidAt);
      // Skip records already visited, and repeated zxids: Apache reuses one for an error that changes nothing.
      if (zxid > this.zxid) {
        if (adler32(bytes, start, end) !== view.getUint32(at + 4))
          throw new ProtocolError('the next log record is damaged (wrong checksum)');
        if (zxid !== this.#expected) break;
        this.previous = this.zxid;
        this.zxid = zxid;
        this.bytes = bytes;
        this.view = view;
        this.start = start;
        this.end = end;
        this.#isDone = !visit(this) || zxid === this.#upTo;
        this.#expected = zxid + 1;
      }
      at = end + 1;
    }
    return at;
  }

  async #enterEpoch(first: TxnRecord, mayStartFile: boolean): Promise<void> {
    const { zxid } = first.header;
    if (!isEpochStart(zxid - 1) || (await this.#missesEndOfEpoch(first, mayStartFile)))
      throw new GapError(
        this.zxid,
        epochOf(zxid) === epochOf(this.zxid as Zxid) ? missing : missing + maybeUncommitted,
      );
    this.#expected = zxid;
    this.#skipTo(zxid - 1);
  }

  /** Zxids cannot show that the last transactions of an epoch are missing, but digests and snapshots can. */
  async #missesEndOfEpoch({ header, txn, digest }: TxnRecord, mayStartFile: boolean): Promise<boolean> {
    const later = this.#archive.snapshots.filter(({ zxid }) => zxid > this.zxid);
    const between = later.filter(({ zxid }) => zxid < header.zxid);
    if (between.some(({ zxid }) => !isEpochStart(zxid))) return true;
    if (between.length === 0 && !mayStartFile) return false;
    const before = await this.#digest();
    // Creating a session does not change the tree's digest.
    if (txn.kind === 'createSession' && digest !== undefined && digest.version === before?.version)
      return digest.value !== before.value;
    const witness = between.at(-1) ?? later.at(0);
    return witness !== undefined && ((await hasChanges(witness, this.zxid, header.zxid, before)) ?? between.length > 0);
  }

  /** When the log ends early, the walk can only continue from a snapshot of the same state in a later epoch. */
  async #nextEpochStart(after: number): Promise<number> {
    const next = this.#archive.snapshots.find(({ zxid }) => zxid > after);
    if (
      next === undefined ||
      !isEpochStart(next.zxid) ||
      (await hasChanges(next, after, next.zxid, await this.#digest())) !== false
    )
      throw new GapError(this.zxid, 'the next transactions are missing from the log, or damaged');
    this.#skipTo(next.zxid);
    return next.zxid;
  }

  /** The digest of the whole tree at the current zxid, if a record or a snapshot has it. */
  async #digest(): Promise<TxnDigest | undefined> {
    if (this.end > 0) return this.decode().digest;
    const snapshot = this.#archive.snapshots.find(({ zxid }) => zxid === this.zxid);
    const summary = snapshot && (await readSnapshot(snapshot, ignored));
    if (this.zxid > 0) return summary?.digest?.zxid === this.zxid ? summary.digest : undefined;
    // The snapshot of a new server has no digest.
    const { tree } = replayState('off');
    tree.addSystemNodes();
    tree.digest.settle();
    return summary?.nodes === tree.count ? { version: treeDigestVersion, value: tree.digest.value } : undefined;
  }

  #skipTo(epochStart: number): void {
    this.#isDone = epochStart >= this.#upTo;
    if (!this.#isDone || isEpochStart(this.#upTo)) return;
    throw new HistoryError(
      'notFound',
      `there is no transaction ${formatZxid(this.#upTo)}: a new epoch began after ${formatZxid(this.zxid)}. ` +
        'The zxid was never committed, or is from another ensemble',
    );
  }
}

/** True if the snapshot shows a change between two zxids; `digest` is that of `after`. Undefined if it is unreadable. */
async function hasChanges(
  snapshot: StoredSnapshot,
  after: number,
  before: number,
  digest: TxnDigest | undefined,
): Promise<boolean | undefined> {
  const isBetween = (zxid: number): boolean => zxid > after && zxid < before && !isEpochStart(zxid);
  let found = false;
  const summary = await readSnapshot(snapshot, {
    ...ignored,
    node: ({ czxid, mzxid, pzxid }) => void (found ||= isBetween(czxid) || isBetween(mzxid) || isBetween(pzxid)),
  });
  const own = summary?.digest;
  if (own === undefined || own.zxid === 0) return summary && found;
  const isComparable =
    own.zxid <= snapshot.zxid &&
    isEpochStart(snapshot.zxid) &&
    snapshot.zxid <= before &&
    own.version === digest?.version;
  return found || isBetween(own.zxid) || (isComparable && own.value !== digest.value);
}
