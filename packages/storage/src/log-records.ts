// The pieces in which every source delivers a transaction log: runs of verified records, and known losses.

import { recordPrefixBytes, txnHeaderBytes } from '@corral/core/storage';
import type { LogRecord } from '@corral/core';
import { ProtocolError, adler32 } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';

/** A zxid range: after < zxid <= upTo. */
export interface Span {
  readonly after: number;
  readonly upTo: number;
}

/** The transactions with the consecutive zxids `first` to `last`. */
export interface Run {
  readonly first: number;
  readonly last: number;
  /** The zxid before `first`, if the source knows it. */
  readonly previous?: number | undefined;
  /** Whole records with verified checksums. Unselected ones may be absent, and ones outside the run present. */
  readonly bytes: Uint8Array;
}

/** The source should have a transaction with this or a later zxid here, but cannot read it. */
export interface Loss {
  readonly zxid: number;
  readonly reason: string;
}

export type LogPiece = Run | Loss;

/** Bytes of records to process per turn of the event loop. A single record may exceed this limit. */
export const runBytes: number = 64 << 10;
export const noRecords: Uint8Array = new Uint8Array(0);
/** Offsets in a record. */
export const fieldAt = { checksum: 4, length: 8, zxid: 24, time: 32, type: 40, body: 44 } as const;
const endOfRecord = 0x42;

export const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
export const longAt = (view: DataView, at: number): number => view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4);
/** The end of the record at `at`, according to its length field. */
export const recordEnd = (view: DataView, at: number): number =>
  at + recordPrefixBytes + view.getInt32(at + fieldAt.length) + 1;

/** True if a whole record with a valid checksum begins at `at`. */
export function isRecord(bytes: Uint8Array, view: DataView, at: number): boolean {
  if (at + fieldAt.body >= bytes.length || view.getInt32(at + fieldAt.length) < txnHeaderBytes) return false;
  const end = recordEnd(view, at);
  if (end > bytes.length || bytes[end - 1] !== endOfRecord || view.getInt32(at) !== 0) return false;
  return adler32(bytes, at + recordPrefixBytes, end - 1) === view.getUint32(at + fieldAt.checksum);
}

export function areRecords(bytes: Uint8Array): boolean {
  const view = viewOf(bytes);
  for (let at = 0; at < bytes.length; at = recordEnd(view, at)) if (!isRecord(bytes, view, at)) return false;
  return true;
}

/** Splits the records of one file into runs. Throws ProtocolError if they are damaged. */
export function* runsIn(bytes: Uint8Array): Generator<Run> {
  const view = viewOf(bytes);
  let previous: number | undefined;
  for (let at = 0; at < bytes.length;) {
    const start = at;
    let [first, last] = [0, 0];
    for (; at < bytes.length && at - start < runBytes; at = recordEnd(view, at)) {
      if (!isRecord(bytes, view, at)) throw new ProtocolError('a transaction log record is damaged');
      const zxid = longAt(view, at + fieldAt.zxid);
      if (at === start) first = zxid;
      else if (zxid !== last + 1) break;
      last = zxid;
    }
    yield { first, last, previous, bytes: bytes.subarray(start, at) };
    previous = last;
  }
}

/** The records of a run. Of a repeated zxid only the first: Apache reuses one for an error that changes nothing. */
export function recordsOf({ first, last, bytes }: Run): LogRecord[] {
  const view = viewOf(bytes);
  const records: LogRecord[] = [];
  for (let offset = 0, seen = first - 1; offset < bytes.length; offset = recordEnd(view, offset)) {
    const zxid = longAt(view, offset + fieldAt.zxid) as Zxid;
    if (zxid <= seen || zxid > last) continue;
    const end = recordEnd(view, offset);
    const own = bytes.subarray(offset, end);
    records.push({ offset, end, bytes: own, start: recordPrefixBytes, payloadEnd: own.length - 1, zxid });
    seen = zxid;
  }
  return records;
}
