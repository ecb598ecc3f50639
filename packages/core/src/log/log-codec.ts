// Encodes the transaction log: a 16-byte header, records (checksum, length, payload, end byte), then preallocated
// zeros. log-scanner.ts reads it.

import { JuteReader } from '@corral/protocol';
import type { JuteWriter } from '@corral/protocol';
import { adler32 } from '@corral/protocol';
import { digestVersion } from '@corral/protocol';
import type { DigestHalves } from '@corral/protocol';
import type { Txn, TxnHeader } from './txn.ts';
import { writeTxnPayload } from './txn-codec.ts';

/** Magic number that starts a transaction log: ASCII "ZKLG". */
const magic = 0x5a4b4c47;
const formatVersion = 2;
export const logHeaderBytes = 16;
/** Checksum (8) and length (4) in front of a payload. */
export const recordPrefixBytes = 12;
/** Zeros after the last record of a finished log. Other readers take them for its end, as in Apache's padded logs. */
export const logEndBytes = 12;
/** The last byte of every log record. It reads as zero if the record's last page never reached the disk. */
export const endOfRecord = 0x42;

export function logFileHeader(): Uint8Array {
  const header = new Uint8Array(logHeaderBytes);
  header.set([magic >>> 24, (magic >>> 16) & 0xff, (magic >>> 8) & 0xff, magic & 0xff, 0, 0, 0, formatVersion]);
  return header;
}

/**
 * Describes an invalid header of a log file; undefined when it is valid. Like Apache, it checks only the magic number.
 */
export function logHeaderProblem(bytes: Uint8Array): string | undefined {
  if (bytes.length < logHeaderBytes)
    return `the file has ${bytes.length} bytes, but a log header needs ${logHeaderBytes}`;
  if (new JuteReader(bytes).int() !== magic) return 'the file does not start like a transaction log (no ZKLG header)';
  return undefined;
}

/** Appends a record to `w`, and returns the offset of its payload. The payload ends at `w.length - 1`. */
export function appendRecord(w: JuteWriter, header: TxnHeader, txn: Txn, digest?: DigestHalves): number {
  const start = beginRecord(w);
  writeTxnPayload(w, header, txn);
  if (digest !== undefined) {
    w.int(digestVersion);
    w.int(digest.high);
    w.int(digest.low);
  }
  endRecord(w, start);
  return start;
}

/** Appends a record with an encoded payload, as received from a leader. Returns the offset of the payload. */
export function appendRawRecord(w: JuteWriter, payload: Uint8Array): number {
  const start = beginRecord(w);
  w.raw(payload);
  endRecord(w, start);
  return start;
}

function beginRecord(w: JuteWriter): number {
  w.longNumber(0);
  w.int(0);
  return w.length;
}

function endRecord(w: JuteWriter, start: number): void {
  const checksum = adler32(w.bytes, start, w.length);
  w.setInt(start - recordPrefixBytes, 0);
  w.setInt(start - recordPrefixBytes + 4, checksum);
  w.setInt(start - 4, w.length - start);
  w.byte(endOfRecord);
}
