// Visits the records that the cursor yields, and stops at the first gap. A replay skips most records, so nothing is
// allocated per record.

import { isEpochStart, readTxnPayload, recordPrefixBytes } from '@corral/core/storage';
import type { TxnRecord } from '@corral/core';
import { timeShare } from '@corral/platform';
import { ProtocolError, formatZxid } from '@corral/protocol';
import { fieldAt, longAt, noRecords, recordEnd, viewOf } from '@corral/storage';
import type { Run, Selection } from '@corral/storage';
import { GapError, HistoryError } from './archive.ts';
import type { Archive } from './archive.ts';
import { isGap, readForward } from './cursor.ts';

/** Called for each transaction log record. Returns false to stop reading. */
type Visitor = (record: LogWalk) => boolean;

export class LogWalk {
  readonly #archive: Archive;
  readonly #upTo: number;
  readonly #selection: Selection | undefined;
  /** The zxids of the current record and of the transaction before it. After a whole walk, `zxid` is the last one. */
  zxid: number;
  previous: number;
  /** The payload of the current record is bytes[start, end). */
  bytes: Uint8Array = noRecords;
  view: DataView = viewOf(noRecords);
  start = 0;
  end = 0;

  /** Records outside `selection` may be left out. */
  constructor(archive: Archive, after: number, upTo: number, selection?: Selection) {
    this.#archive = archive;
    this.#upTo = upTo;
    this.#selection = selection;
    this.zxid = this.previous = after;
  }

  get time(): number {
    return longAt(this.view, this.start - recordPrefixBytes + fieldAt.time);
  }

  get type(): number {
    return this.view.getInt32(this.start - recordPrefixBytes + fieldAt.type);
  }

  /** Decodes the current record. Node data is not copied: it points into `bytes`. */
  decode(): TxnRecord {
    return readTxnPayload(this.bytes, this.start, this.end, 'inPlace');
  }

  /** Throws GapError at a gap or an undecodable record, and HistoryError if the history skips the zxid `upTo`. */
  async run(visit: Visitor): Promise<void> {
    const upTo = this.#upTo;
    for await (const item of readForward(this.#archive, { after: this.zxid, upTo }, this.#selection)) {
      if (isGap(item)) throw new GapError(item.after, item.reason);
      try {
        if (!this.#visitAll(item, visit)) return;
      } catch (error) {
        throw error instanceof ProtocolError ? new GapError(this.previous, error.message) : error;
      }
      await timeShare.slice('files');
    }
    if (this.zxid >= upTo || isEpochStart(upTo)) return;
    throw new HistoryError(
      'notFound',
      `there is no transaction ${formatZxid(upTo)}: a new epoch began after ${formatZxid(this.zxid)}. ` +
        'The zxid was never committed, or is from another ensemble',
    );
  }

  #visitAll({ first, last, bytes }: Run, visit: Visitor): boolean {
    const view = viewOf(bytes);
    for (let at = 0; at < bytes.length; at = recordEnd(view, at)) {
      const zxid = longAt(view, at + fieldAt.zxid);
      // Apache repeats a zxid for an error that changes nothing.
      if (zxid <= this.zxid || zxid < first || zxid > last) continue;
      this.previous = zxid === first ? this.zxid : zxid - 1;
      this.zxid = zxid;
      this.bytes = bytes;
      this.view = view;
      this.start = at + recordPrefixBytes;
      this.end = recordEnd(view, at) - 1;
      if (!visit(this)) return false;
    }
    this.zxid = last;
    return true;
  }
}
