// Reads a transaction log record by record, and classifies its end. A crash leaves a torn tail, which was never
// acknowledged. Any other fault may affect acknowledged data, and is never truncated silently. In several cases Apache
// treats both as the end of the file.

import type { Zxid } from '@corral/protocol';
import { adler32 } from '@corral/protocol';
import { blankRestOfMark, isMarkStart, markBytes, markFirstByte, readCutMark, readMark } from './durable-mark.ts';
import type { Files } from './files.ts';
import { endOfRecord, logEndBytes, logHeaderBytes, logHeaderProblem, recordPrefixBytes } from './log-codec.ts';
import { readOpenHeader } from './open-header.ts';
import { peekZxid, txnHeaderBytes } from './txn-codec.ts';

export interface LogSource {
  readonly size: number;
  /** See `Files.scanBytes`. */
  readonly scanBytes?: number | undefined;
  /** Up to `length` bytes at `offset`; shorter only at the end of the file. */
  read(offset: number, length: number): Uint8Array;
}

export const logSourceOf = (files: Files, path: string): LogSource => ({
  size: files.size(path),
  scanBytes: files.scanBytes,
  read: (offset, length) => files.read(path, offset, length),
});

/** A record; payload = bytes[start, payloadEnd), valid until the next call. `end` is where the next record begins. */
export interface LogRecord {
  readonly offset: number;
  readonly end: number;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly payloadEnd: number;
  readonly zxid: Zxid;
}

/**
 * The end of a log file:
 * - empty: the file has no bytes.
 * - clean: it ends right after a record, or after the zeros that mark a finished log.
 * - padding: only zeros follow, perhaps after a durability mark.
 * - torn: a crash interrupted the last write.
 * - damaged: any other fault. `next` is the next readable record.
 * - header: the file is not a log, or is truncated inside its header.
 */
export type LogEnd =
  | { readonly kind: 'empty'; readonly offset: 0 }
  | { readonly kind: 'clean' | 'padding'; readonly offset: number }
  | { readonly kind: 'torn'; readonly offset: number; readonly reason: string }
  | {
      readonly kind: 'damaged';
      readonly offset: number;
      readonly reason: string;
      readonly next?: { readonly offset: number; readonly zxid: Zxid };
    }
  | { readonly kind: 'header'; readonly offset: 0; readonly reason: string };

const defaultScanBytes = 1 << 20;
/** Record size limit, four times the largest request, so that a corrupt length cannot cause a read of gigabytes. */
const recordBytesMax = 1 << 28;
/** A disk persists whole sectors; a hole left by power loss starts and ends at their borders. */
export const sectorBytes = 512;
/**
 * Minimum surviving bytes that identify a partly overwritten durability mark. With fewer, a later mark or the header must
 * show that the damaged range was never durable.
 */
const keptBytesMin = 4;
/** Minimum run of zeros that counts as an unwritten sector. Shorter runs occur in intact payloads. */
const holeBytesMin = 16;

/** The reason why no record could be parsed at an offset. */
interface NoRecord {
  readonly problem: string;
  /** The file ends inside the record. */
  readonly cutOff?: boolean;
  /** End of the record, if its length is plausible. */
  readonly end?: number;
}

export class LogScanner {
  /** If the log was never closed: the offset from which a write may have been in flight, according to its header. */
  readonly openFrom: number | undefined;
  readonly #source: LogSource;
  readonly #windowBytes: number;
  #window: Uint8Array = new Uint8Array(0);
  #windowAt = 0;
  #at: number;
  #end: LogEnd | undefined;

  /** `from` is the offset of the first record to read. */
  constructor(source: LogSource, from: number = logHeaderBytes) {
    this.#at = from;
    this.#source = source;
    this.#windowBytes = source.scanBytes ?? defaultScanBytes;
    if (source.size === 0) {
      this.#end = { kind: 'empty', offset: 0 };
      return;
    }
    const reason = logHeaderProblem(this.#view(0, logHeaderBytes));
    if (reason === undefined) this.openFrom = readOpenHeader(this.#view(0, logHeaderBytes));
    else this.#end = this.#headerIsTorn() ? { kind: 'torn', offset: 0, reason } : { kind: 'header', offset: 0, reason };
  }

  /** Even the header can be missing when the very first write was interrupted. */
  #headerIsTorn(): boolean {
    if (this.#wasUnconfirmed(0)) return true;
    const firstSector = this.#view(0, sectorBytes);
    if (firstSector.length < sectorBytes || !isZero(firstSector, 0, sectorBytes)) return false;
    return this.#findRecord(logHeaderBytes, this.#dataEnd(0)) === undefined;
  }

  /** The next record, or undefined at the end. */
  next(): LogRecord | undefined {
    if (this.#end !== undefined) return undefined;
    const record = this.#parse(this.#at);
    if ('problem' in record) {
      this.#end = this.#classify(record);
      return undefined;
    }
    this.#at = record.end;
    return record;
  }

  /** How the log file ended. Available once `next` has returned undefined. */
  get ending(): LogEnd {
    if (this.#end === undefined)
      throw new Error('cannot tell how the log file ends before all its records have been read');
    return this.#end;
  }

  /** Skips damage and continues at the next readable record. False if there is none. */
  resume(): boolean {
    const end = this.#end;
    if (end?.kind !== 'damaged' || end.next === undefined) return false;
    this.#at = end.next.offset;
    this.#end = undefined;
    return true;
  }

  /** Returns up to `length` bytes at `offset` as a view of the read buffer, which is refilled if necessary. */
  #view(offset: number, length: number): Uint8Array {
    const wanted = Math.min(length, this.#source.size - offset);
    if (offset < this.#windowAt || offset + wanted > this.#windowAt + this.#window.length) {
      this.#window = this.#source.read(offset, Math.max(wanted, this.#windowBytes));
      this.#windowAt = offset;
    }
    const start = offset - this.#windowAt;
    return this.#window.subarray(start, start + wanted);
  }

  #parse(offset: number): LogRecord | NoRecord {
    const prefix = this.#view(offset, recordPrefixBytes);
    if (prefix.length < recordPrefixBytes) return { problem: 'the file ends inside a record', cutOff: true };
    const length = int(prefix, 8);
    if (length === 0) return { problem: 'a record has length 0' };
    if (length < txnHeaderBytes) return { problem: `a record has the impossible length ${length}` };
    const payloadEnd = recordPrefixBytes + length;
    const end = offset + payloadEnd + 1;
    if (end > this.#source.size) return { problem: 'the file ends inside a record', cutOff: true };
    if (length > recordBytesMax) return { problem: `a record has the impossible length ${length}` };
    const bytes = this.#view(offset, end - offset);
    if (bytes[payloadEnd] !== endOfRecord) return { problem: 'a record does not end with its end mark', end };
    if (!checksumFits(bytes, payloadEnd)) return { problem: 'the checksum of a record is wrong', end };
    const zxid = peekZxid(bytes, recordPrefixBytes);
    if (zxid === undefined) return { problem: 'a record has an impossible zxid', end };
    return { offset, end, bytes, start: recordPrefixBytes, payloadEnd, zxid };
  }

  #classify(found: NoRecord): LogEnd {
    const offset = this.#at;
    const size = this.#source.size;
    if (offset === size) return { kind: 'clean', offset };
    const dataEnd = this.#dataEnd(offset);
    if (dataEnd === offset) return { kind: size === offset + logEndBytes ? 'clean' : 'padding', offset };
    // An intact durability mark here means that the first sector of the next batch never reached the disk.
    const isWhole = readMark(this.#view(offset, markBytes), 0, offset) !== undefined;
    if (isWhole && dataEnd <= offset + markBytes) return { kind: 'padding', offset };
    const marked = isWhole || this.#startsAsMark(offset);
    const reason = marked ? 'the beginning of a batch is missing' : found.problem;
    const torn = marked || this.#looksTorn(offset, dataEnd, found);
    const next = this.#findRecord(offset + 1, dataEnd);
    if (torn && (next === undefined || (marked ? this.#confirmedTo(offset) <= offset : this.#wasUnconfirmed(offset))))
      return { kind: 'torn', offset, reason };
    return next === undefined ? { kind: 'damaged', offset, reason } : { kind: 'damaged', offset, reason, next };
  }

  /** Detects a durability mark across a sector boundary, of which the next batch overwrote only the second part. */
  #startsAsMark(offset: number): boolean {
    const kept = sectorBytes - (offset % sectorBytes);
    if (kept >= markBytes || !isMarkStart(this.#view(offset, kept), offset)) return false;
    return kept >= keptBytesMin || this.#wasUnconfirmed(offset);
  }

  /** True if the newest durable offset on record, in a durability mark or the header, is not after `offset`. */
  #wasUnconfirmed(offset: number): boolean {
    const durableTo = this.#confirmedTo(offset);
    return durableTo >= 0 && durableTo <= offset;
  }

  /** The highest durable offset in any durability mark at or after `offset`, or in the header; -1 if there is none. */
  #confirmedTo(offset: number): number {
    let durableTo = this.openFrom ?? -1;
    for (let block = offset; block < this.#source.size; block += this.#windowBytes) {
      const bytes = this.#source.read(block, this.#windowBytes + markBytes);
      for (
        let at = bytes.indexOf(markFirstByte);
        at >= 0 && at < this.#windowBytes;
        at = bytes.indexOf(markFirstByte, at + 1)
      ) {
        const found = readMark(bytes, at, block + at) ?? readCutMark(bytes, at, block + at, offset);
        durableTo = Math.max(durableTo, found ?? -1);
      }
    }
    return durableTo;
  }

  /** Start of the file's trailing zeros, but at least `offset`. */
  #dataEnd(offset: number): number {
    let end = this.#source.size;
    while (end > offset) {
      const start = Math.max(offset, end - this.#windowBytes);
      const bytes = this.#source.read(start, end - start);
      let at = bytes.length;
      while (at > 0 && bytes[at - 1] === 0) at--;
      if (at > 0) return start + at;
      end = start;
    }
    return offset;
  }

  /** Searches for the first intact record at or after `from`. */
  #findRecord(from: number, dataEnd: number): { offset: number; zxid: Zxid } | undefined {
    const smallest = recordPrefixBytes + txnHeaderBytes + 1;
    for (let block = from; block + smallest <= dataEnd; block += this.#windowBytes) {
      const bytes = this.#source.read(block, this.#windowBytes + recordPrefixBytes);
      const last = Math.min(this.#windowBytes, bytes.length - recordPrefixBytes + 1, dataEnd - block);
      for (let at = 0; at < last; at++) {
        if ((bytes[at] | bytes[at + 1] | bytes[at + 2] | bytes[at + 3]) !== 0) continue;
        const length = int(bytes, at + 8);
        if (length < txnHeaderBytes || block + at + recordPrefixBytes + length >= dataEnd) continue;
        const record = this.#parse(block + at);
        if (!('problem' in record)) return { offset: record.offset, zxid: record.zxid };
      }
    }
    return undefined;
  }

  /**
   * A bad record counts as a torn write if the file ends inside it, it ends in zeros, or a whole sector is missing. A
   * flipped bit causes none of these. `dataEnd` is the start of the trailing zeros.
   */
  #looksTorn(offset: number, dataEnd: number, found: NoRecord): boolean {
    // Data that fits in a durability mark is too short for a record: it is a torn write over the previous mark.
    if (dataEnd <= offset + markBytes) return true;
    const { end } = found;
    const bytes = this.#source.read(offset, Math.max(Math.min(dataEnd, offset + recordBytesMax), end ?? 0) - offset);
    if (end !== undefined && checksumFits(bytes, end - offset - 1)) {
      // Only the end byte is wrong. The write was torn if that byte starts a sector or the written data ends before it.
      return bytes[end - offset - 1] === 0 && ((end - 1) % sectorBytes === 0 || dataEnd < end);
    }
    if (fitsAnotherLength(bytes)) return false;
    if (found.cutOff === true || (end !== undefined && dataEnd < end)) return true;
    const covered = sectorBytes - (offset % sectorBytes);
    if (covered < markBytes) blankRestOfMark(bytes, offset, covered);
    return hasHole(bytes.subarray(0, (end ?? dataEnd) - offset), offset);
  }
}

/** Verifies the payload in bytes[12, payloadEnd) against the record's checksum. */
const checksumFits = (bytes: Uint8Array, payloadEnd: number): boolean =>
  int(bytes, 0) === 0 && adler32(bytes, recordPrefixBytes, payloadEnd) === int(bytes, 4) >>> 0;

/** Detects a record in which only the length field is wrong. That is always corruption, never a torn write. */
function fitsAnotherLength(bytes: Uint8Array): boolean {
  if (bytes.length < recordPrefixBytes || int(bytes, 0) !== 0) return false;
  const checksum = int(bytes, 4) >>> 0;
  let sum = 1;
  let summed = recordPrefixBytes;
  for (let at = recordPrefixBytes + txnHeaderBytes; at < bytes.length; at++) {
    if (bytes[at] !== endOfRecord) continue;
    sum = adler32(bytes, summed, at, sum);
    summed = at;
    if (sum === checksum) return true;
  }
  return false;
}

/** Detects a sector that was never written: all of the record's bytes in it are zero. */
function hasHole(bytes: Uint8Array, offset: number): boolean {
  let start = 0;
  while (start < bytes.length) {
    const end = Math.min(bytes.length, start + sectorBytes - ((offset + start) % sectorBytes));
    const coversLength = start < recordPrefixBytes && end >= recordPrefixBytes;
    if (isZero(bytes, start, end) && (end - start >= holeBytesMin || coversLength || end === bytes.length)) return true;
    start = end;
  }
  return false;
}

function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] !== 0) return false;
  return true;
}

const int = (b: Uint8Array, at: number): number => (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];
