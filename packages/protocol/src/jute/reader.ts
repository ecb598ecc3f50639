// Reads Jute, ZooKeeper's serialization: consecutive big-endian fields without tags. A reader is reusable (`reset`), so
// that the request path allocates nothing. A declared length is checked against the available bytes before any
// allocation.

import { ProtocolError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import { copyBytes } from './bytes.ts';
import { decodeText } from './text.ts';

const twoTo32 = 4294967296;
const noBytes = new Uint8Array(0);
/** Scratch space for `long`. Shifting and combining would allocate four bigints instead of one. */
const halves = new DataView(new ArrayBuffer(8));

export class JuteReader {
  bytes: Uint8Array;
  /** Position of the next field. */
  at: number;
  /** End of the frame (exclusive). */
  end: number;
  /** Longest string or buffer accepted; a longer one is undecodable even when the bytes are there. */
  readonly fieldBytesMax: number;

  constructor(
    bytes: Uint8Array = new Uint8Array(0),
    start = 0,
    end = bytes.length,
    fieldBytesMax: number = limits.fieldBytesMax,
  ) {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    this.fieldBytesMax = fieldBytesMax;
  }

  /** Points the reader at bytes[start, end). */
  reset(bytes: Uint8Array, start: number, end: number): this {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    return this;
  }

  get remaining(): number {
    return this.end - this.at;
  }

  #take(count: number): number {
    const start = this.at;
    if (count > this.end - start) throw new ProtocolError('Jute record runs past the end of its frame');
    this.at = start + count;
    return start;
  }

  byte(): number {
    return this.bytes[this.#take(1)];
  }

  /** Any non-zero byte is true. */
  bool(): boolean {
    return this.byte() !== 0;
  }

  int(): number {
    const at = this.#take(4);
    const b = this.bytes;
    return (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];
  }

  /** Signed 64-bit integer, exact. */
  long(): bigint {
    halves.setUint32(0, this.int());
    halves.setUint32(4, this.int());
    return halves.getBigInt64(0);
  }

  /** Signed 64-bit integer as a number: exact for zxids and times in use, rounded beyond 2^53. */
  longNumber(): number {
    const high = this.int();
    return high * twoTo32 + (this.int() >>> 0);
  }

  /** Reads a field's length prefix. Throws unless it is -1 (null) or that many bytes follow. */
  #length(): number {
    const length = this.int();
    if (length === -1) return -1;
    if (length < 0 || length > this.fieldBytesMax) throw new ProtocolError(`invalid string or buffer length ${length}`);
    if (length > this.end - this.at) throw new ProtocolError('Jute record runs past the end of its frame');
    return length;
  }

  /** UTF-8 string, null when its length is -1. */
  text(): string | null {
    const length = this.#length();
    if (length < 0) return null;
    const start = this.#take(length);
    return decodeText(this.bytes, start, start + length);
  }

  /** Bytes as a view on the frame: copy them before the frame's memory is reused. Null when the length is -1. */
  view(): Uint8Array | null {
    const length = this.#length();
    if (length <= 0) return length < 0 ? null : noBytes;
    const start = this.#take(length);
    return this.bytes.subarray(start, start + length);
  }

  /** Bytes as a copy that the caller owns. Null when the length is -1. */
  buffer(): Uint8Array | null {
    const view = this.view();
    return view === null ? null : copyBytes(view, 0, view.length);
  }

  /** Skips `expected` if those bytes come next. Otherwise returns false and consumes nothing. */
  skipIf(expected: Uint8Array): boolean {
    const { bytes, at } = this;
    if (expected.length > this.end - at) return false;
    for (let i = 0; i < expected.length; i++) if (bytes[at + i] !== expected[i]) return false;
    this.at = at + expected.length;
    return true;
  }

  /** Skips one string or buffer and returns its length; its bytes end at `at`. -1 stands for null. */
  skipField(): number {
    const length = this.#length();
    if (length > 0) this.at += length;
    return length;
  }

  /**
   * Element count of a vector; -1 is null. Any other negative count reads as empty, as ZooKeeper 3.9 does. A count above
   * the bytes left is refused, since every element takes at least one byte.
   */
  count(): number {
    const count = this.int();
    if (count < -1) return 0;
    if (count > this.end - this.at)
      throw new ProtocolError(`vector count ${count} exceeds the bytes left in the frame`);
    return count;
  }

  /** Vector of elements read by `element`; null when the count is -1. */
  vector<T>(element: (reader: JuteReader) => T): T[] | null {
    const count = this.count();
    if (count < 0) return null;
    const items: T[] = [];
    for (let i = 0; i < count; i++) items.push(element(this));
    return items;
  }
}
