// Writes Jute into one growing buffer. `beginFrame` and `endFrame` fill in the length afterwards, so a frame is never built
// twice.

import { encodeText } from './text.ts';

const twoTo32 = 4294967296;

export class JuteWriter {
  /** The output buffer. The writer replaces it to grow; callers must not assign to it. */
  bytes: Uint8Array;
  /** Number of bytes written. */
  length = 0;
  /** A view of the whole buffer under `bytes`. It writes numbers four times as fast as byte stores. */
  #numbers: DataView;
  /** Byte offset of `bytes` within the DataView `#numbers`. */
  #base = 0;
  readonly #allocate: ((bytes: number) => Uint8Array) | undefined;

  /** `allocate` supplies later buffers: whole ArrayBuffers of at least that size, with any content. */
  constructor(capacity = 256, allocate?: (bytes: number) => Uint8Array) {
    this.#allocate = allocate;
    this.bytes = new Uint8Array(capacity);
    this.#numbers = new DataView(this.bytes.buffer);
  }

  #renew(capacity: number): void {
    this.bytes = this.#allocate?.(capacity) ?? new Uint8Array(capacity);
    this.#numbers = new DataView(this.bytes.buffer);
    this.#base = 0;
  }

  /** The bytes so far, as a view that is valid until the next growth or `clear`. */
  view(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  /** Returns a copy of the bytes written so far. */
  toBytes(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }

  clear(): void {
    this.length = 0;
  }

  /** Returns the written bytes without copying, and starts a new buffer of the given capacity. */
  detach(capacity: number = this.bytes.length): Uint8Array {
    const bytes = this.view();
    this.#renew(capacity);
    this.length = 0;
    return bytes;
  }

  /**
   * Returns the written bytes without copying. The rest of the buffer stays in use while another message of this size
   * fits, because allocating a buffer costs more than writing a short message.
   */
  split(capacity: number): Uint8Array {
    const rest = this.bytes.length - this.length;
    if (rest < this.length || rest > capacity) return this.detach(capacity);
    return this.take();
  }

  /** Returns the written bytes without copying. Later writes continue after them in the same buffer. */
  take(): Uint8Array {
    const bytes = this.view();
    this.bytes = this.bytes.subarray(this.length);
    this.#base += this.length;
    this.length = 0;
    return bytes;
  }

  /** Empties the writer, and releases its buffer if that has grown beyond `capacityMax`. */
  reset(capacityMax: number): void {
    this.length = 0;
    if (this.bytes.length > capacityMax) this.#renew(0);
  }

  /** Makes room for count more bytes. */
  reserve(count: number): void {
    if (this.length + count > this.bytes.length) this.#grow(count);
  }

  #grow(count: number): void {
    const written = this.view();
    this.#renew(Math.max(this.length + count, this.bytes.length * 2));
    this.bytes.set(written);
  }

  byte(value: number): void {
    this.reserve(1);
    this.bytes[this.length++] = value;
  }

  bool(value: boolean): void {
    this.byte(value ? 1 : 0);
  }

  int(value: number): void {
    this.setInt(this.skip(4), value);
  }

  /** Leaves room for `count` bytes, which the caller has to set; returns their position. */
  skip(count: number): number {
    this.reserve(count);
    const at = this.length;
    this.length = at + count;
    return at;
  }

  /** Overwrites four bytes at an earlier position. */
  setInt(at: number, value: number): void {
    // setUint32 writes the same bytes as setInt32, which Node 24 does not inline here.
    this.#numbers.setUint32(this.#base + at, value);
  }

  long(value: bigint): void {
    const at = this.skip(8);
    this.#numbers.setBigInt64(this.#base + at, value);
  }

  /** A safe integer (zxid, milliseconds) as 64 bits; negative values are sign-extended. */
  longNumber(value: number): void {
    this.setLongNumber(this.skip(8), value);
  }

  /** Overwrites eight bytes at an earlier position. */
  setLongNumber(at: number, value: number): void {
    this.setInt(at, Math.floor(value / twoTo32));
    this.setInt(at + 4, value); // setInt truncates to the low 32 bits
  }

  text(value: string | null): void {
    if (value === null) return this.int(-1);
    const lengthAt = this.length;
    this.reserve(4 + value.length);
    let at = lengthAt + 4;
    const b = this.bytes;
    for (let i = 0; i < value.length; i++) {
      const unit = value.charCodeAt(i);
      if (unit >= 0x80) return this.buffer(encodeText(value));
      b[at++] = unit;
    }
    this.setInt(lengthAt, value.length);
    this.length = at;
  }

  buffer(value: Uint8Array | null): void {
    if (value === null) return this.int(-1);
    this.int(value.length);
    this.raw(value);
  }

  /** Writes bytes without a length prefix. */
  raw(value: Uint8Array): void {
    this.reserve(value.length);
    const length = value.length;
    if (length < 64) {
      const b = this.bytes;
      let at = this.length;
      for (let i = 0; i < length; i++) b[at++] = value[i]!;
    } else this.bytes.set(value, this.length);
    this.length += length;
  }

  /** Appends source[start, end) without a length. Short ranges are copied without allocating a view. */
  rawFrom(source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length >= 64) return this.raw(source.subarray(start, end));
    this.reserve(length);
    const b = this.bytes;
    let at = this.length;
    for (let i = start; i < end; i++) b[at++] = source[i]!;
    this.length = at;
  }

  vector<T>(items: readonly T[] | null, element: (writer: JuteWriter, item: T) => void): void {
    if (items === null) return this.int(-1);
    this.int(items.length);
    for (const item of items) element(this, item);
  }

  /** Starts a length-prefixed frame; returns the position to give to `endFrame`. */
  beginFrame(): number {
    const at = this.length;
    this.int(0);
    return at;
  }

  endFrame(at: number): void {
    this.setInt(at, this.length - at - 4);
  }
}
