// A durability mark follows the last record of the active log. It states the offset up to which the log was durable
// when the last batch was submitted. A power failure may keep later sectors of a batch and lose earlier ones; without
// the mark, that would look like corruption of acknowledged data. The mark has a zero where a record has its length, so
// any reader of the format treats it as the end of the log. The next batch overwrites it (see open-header.ts).

import { JuteReader, JuteWriter } from '@corral/protocol';
import { adler32 } from '@corral/protocol';

/** Magic number of a durability mark: ASCII "CRLM". A log record starts with zeros instead. */
const magic = 0x43524c4d;
export const markFirstByte = magic >>> 24;
export const markBytes = 28;
const checksumFrom = 4;
/** Offset in a mark of the checksummed fields: the log's durable length, then the mark's own file offset. */
const checkedFrom = 12;
const positionFrom = 20;

/** Encodes the durability mark that follows a batch of log records at file offset `position`, in the same write. */
export function durableMark(position: number, durableTo: number, w = new JuteWriter(markBytes)): Uint8Array {
  w.clear();
  w.int(magic);
  w.int(0);
  w.int(0);
  w.longNumber(durableTo);
  // The mark includes its file offset, so that a copy elsewhere, such as inside node data, is not taken for a mark.
  w.longNumber(position);
  w.setInt(4, adler32(w.bytes, checkedFrom, markBytes));
  return w.bytes;
}

/** True if `bytes` could be the start of a durability mark at file offset `position`. */
export function isMarkStart(bytes: Uint8Array, position: number): boolean {
  const hasDurableOffset = bytes.length >= positionFrom;
  const durableTo = hasDurableOffset ? new JuteReader(bytes, checkedFrom, positionFrom).longNumber() : 0;
  const mark = durableMark(position, durableTo);
  // Skip the mark's checksum if its durable offset field is incomplete: the checksum depends on that field.
  return bytes.every(
    (byte, i) => byte === mark[i] || (!hasDurableOffset && i >= checksumFrom && (i < 8 || i >= checkedFrom)),
  );
}

/** Returns the durable offset in the mark at bytes[at], whose file offset is `position`; undefined if it is no mark. */
export function readMark(bytes: Uint8Array, at: number, position: number): number | undefined {
  if (bytes[at] !== markFirstByte || at + markBytes > bytes.length) return undefined;
  const r = new JuteReader(bytes, at, at + markBytes);
  if (r.int() !== magic) return undefined;
  const checksum = r.int() >>> 0;
  if (r.int() !== 0 || checksum !== adler32(bytes, at + checkedFrom, at + markBytes)) return undefined;
  const durableTo = r.longNumber();
  return r.longNumber() === position && durableTo <= position ? durableTo : undefined;
}

/**
 * Reads a durability mark truncated by the end of the file, as on a full disk. If its durable offset is cut off too,
 * the remaining bytes are compared with a mark for `expected`.
 */
export function readCutMark(bytes: Uint8Array, at: number, position: number, expected: number): number | undefined {
  const left = bytes.subarray(at);
  if (left.length === 0 || left.length >= markBytes) return undefined;
  const hasDurableOffset = left.length >= positionFrom;
  const durableTo = hasDurableOffset ? new JuteReader(left, checkedFrom, positionFrom).longNumber() : expected;
  const mark = durableMark(position, durableTo);
  return durableTo <= position && left.every((byte, i) => byte === mark[i]) ? durableTo : undefined;
}

/** Zeroes the remainder of a durability mark at bytes[0], of which the next batch overwrote only `covered` bytes. */
export function blankRestOfMark(bytes: Uint8Array, position: number, covered: number): void {
  const from = Math.max(covered, positionFrom);
  const placed = durableMark(position, 0).subarray(from);
  if (placed.every((byte, i) => byte === bytes[from + i])) bytes.fill(0, covered, markBytes);
}
