// Slab allocator for paths and data, outside the JavaScript heap, so that a million small values cost no objects and no
// garbage collection. Blocks are cut from 1 MiB chunks in size classes, each with a free list. Larger values get a
// separate array. An address is a 32-bit integer: positive in 8-byte units, negative for a large value, 0 for none.

import { crc32OfView } from '@corral/protocol';
import type { JuteWriter } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';

const unitShift = 3;
const chunkUnitShift = 17;
const chunkUnits = 1 << chunkUnitShift;
const chunkBytes = chunkUnits << unitShift;
const unitMask = chunkUnits - 1;
/** Initial size of the first chunk. It doubles as needed, so that a small tree uses little memory. */
const firstUnits = 1 << 11;
/** Positive addresses reach 16 GiB. Beyond that, small values get separate arrays too. */
const addressableChunks = 2 ** 31 / chunkUnits;
/** Largest block that lives in a shared chunk. */
const classBytesMax = 65536;
/** Above this size, a native copy is faster than a loop over words. */
const wordCopyBytesMax = 192;
const isLittleEndian = new Uint8Array(Int32Array.of(1).buffer)[0] === 1;
const empty = new Uint8Array(0);

/** Sizes of the classes: every 8 bytes up to 128, then four steps for each doubling. */
const classSizes: readonly number[] = (() => {
  const sizes: number[] = [];
  for (let size = 8; size <= 128; size += 8) sizes.push(size);
  for (let base = 128; base < classBytesMax; base *= 2) for (let i = 1; i <= 4; i++) sizes.push(base + (base / 4) * i);
  return sizes;
})();

function classOf(size: number): number {
  if (size <= 128) return Math.max(0, ((size + 7) >> 3) - 1);
  const doubling = 31 - Math.clz32(size - 1); // size in (2^doubling, 2^(doubling+1)]
  const step = Math.ceil(((size - 2 ** doubling) * 4) / 2 ** doubling);
  return 15 + (doubling - 7) * 4 + step;
}

export class Slab {
  readonly #chunks: Uint8Array[] = [];
  /** Views of `#chunks`, for 4-byte access. */
  readonly #views: DataView[] = [];
  /** 32-bit views of the memory in `#chunks`, for copying four bytes at a time. */
  readonly #words: Int32Array[] = [];
  readonly #freeByClass = new Int32Array(classSizes.length);
  readonly #large: Uint8Array[] = [];
  /** Free slots of `#large`. */
  readonly #freeLarge: number[] = [];
  readonly #chunksMax: number;
  #bump = 0;
  #bumpEnd = 0;
  /** Bytes of all chunks. */
  capacityBytes = 0;

  constructor(chunksMax: number = addressableChunks) {
    this.#chunksMax = chunksMax;
    this.#startChunk(firstUnits);
  }

  /** The array that contains an address at `offset(address)`. Valid until the next allocation. */
  chunk(address: number): Uint8Array {
    return address >= 0 ? this.#chunks[address >> chunkUnitShift] : this.#large[~address];
  }

  offset(address: number): number {
    return address >= 0 ? (address & unitMask) << unitShift : 0;
  }

  /** The first `size` bytes of a block, borrowed until the next allocation. */
  bytes(address: number, size: number): Uint8Array {
    return this.chunk(address).subarray(this.offset(address), this.offset(address) + size);
  }

  /** Appends the bytes [from, end) of a block. */
  write(address: number, from: number, end: number, to: JuteWriter): void {
    const at = this.offset(address);
    to.rawFrom(this.chunk(address), at + from, at + end);
  }

  /** Writes a stored value as a length-prefixed Jute field. Short values are copied 4 bytes at a time, for speed. */
  writeField(address: number, from: number, end: number, to: JuteWriter): void {
    const length = end - from;
    if (length < 4 || length > wordCopyBytesMax || address < 0) {
      to.int(length);
      return this.write(address, from, end, to);
    }
    const view = this.#views[address >> chunkUnitShift];
    const start = ((address & unitMask) << unitShift) + from;
    const at = to.skip(4 + length);
    to.setInt(at, length);
    for (let i = 0; i < length - 4; i += 4) to.setInt(at + 4 + i, view.getInt32(start + i));
    // Copy the last 4 bytes, which may overlap bytes already copied.
    to.setInt(at + length, view.getInt32(start + length - 4));
  }

  /** Continues a checksum over the first `size` bytes of a block. The result is signed. */
  crc32(address: number, size: number, seed: number): number {
    const at = this.offset(address);
    return crc32OfView(this.#view(address), at, at + size, seed);
  }

  #view(address: number): DataView {
    return address >= 0 ? this.#views[address >> chunkUnitShift] : new DataView(this.#large[~address].buffer);
  }

  /** Allocates `size` uninitialized bytes and returns their address. Size 0 needs no memory and has address 0. */
  allocate(size: number): number {
    if (size === 0) return 0;
    if (size > classBytesMax) return this.#allocateLarge(size);
    const sizeClass = classOf(size);
    const free = this.#freeByClass[sizeClass];
    if (free !== 0) {
      this.#freeByClass[sizeClass] = this.#view(free).getInt32(this.offset(free));
      return free;
    }
    const units = classSizes[sizeClass] >> unitShift;
    while (this.#bump + units > this.#bumpEnd) if (!this.#makeRoom()) return this.#allocateLarge(size);
    const address = this.#bump;
    this.#bump += units;
    return address;
  }

  /** Frees a block from `allocate(size)`. */
  free(address: number, size: number): void {
    if (size === 0) return;
    invariant(address !== 0, 'only allocated memory is freed');
    if (address < 0) {
      this.capacityBytes -= size;
      this.#large[~address] = empty;
      this.#freeLarge.push(~address);
      return;
    }
    const sizeClass = classOf(size);
    this.#view(address).setUint32(this.offset(address), this.#freeByClass[sizeClass]);
    this.#freeByClass[sizeClass] = address;
  }

  /** Copies source[start, start + size) into a new block. */
  store(source: Uint8Array, start: number, size: number): number {
    const address = this.allocate(size);
    if (size === 0) return address;
    const chunk = this.chunk(address);
    const at = this.offset(address);
    if (size < 48) for (let i = 0; i < size; i++) chunk[at + i] = source[start + i]!;
    else chunk.set(start === 0 && size === source.length ? source : source.subarray(start, start + size), at);
    return address;
  }

  /** Copies a value into a new block. Short ones go 4 bytes at a time, since a native copy allocates a view. */
  storeFrom(source: DataView, start: number, size: number): number {
    if (size > wordCopyBytesMax || this.#chunks.length === this.#chunksMax)
      return this.store(new Uint8Array(source.buffer, source.byteOffset + start, size), 0, size);
    const address = this.allocate(size);
    const words = this.#words[address >> chunkUnitShift];
    let to = (address & unitMask) << 1;
    let at = start | 0;
    const end = (start + size) | 0;
    for (; ((at + 4) | 0) <= end; at = (at + 4) | 0, to = (to + 1) | 0) words[to] = source.getInt32(at, isLittleEndian);
    const bytes = this.#chunks[address >> chunkUnitShift];
    for (to <<= 2; at < end;) bytes[to++] = source.getUint8(at++);
    return address;
  }

  /** Grows the slab. False if addresses have run out: throwing would crash every server on the write and its replay. */
  #makeRoom(): boolean {
    if (this.#chunks[0].length < chunkBytes) this.#doubleFirst();
    else if (this.#chunks.length < this.#chunksMax) this.#startChunk(chunkUnits);
    else return false;
    return true;
  }

  #doubleFirst(): void {
    const [first] = this.#chunks;
    const larger = new Uint8Array(first.length * 2);
    larger.set(first);
    this.#chunks[0] = larger;
    this.#words[0] = new Int32Array(larger.buffer);
    this.#views[0] = new DataView(larger.buffer);
    this.capacityBytes += first.length;
    this.#bumpEnd *= 2;
  }

  #startChunk(units: number): void {
    const bytes = units << unitShift;
    const chunk = new Uint8Array(bytes);
    const first = (this.#chunks.push(chunk) - 1) * chunkUnits;
    this.#words.push(new Int32Array(chunk.buffer));
    this.#views.push(new DataView(chunk.buffer));
    this.capacityBytes += bytes;
    this.#bump = first === 0 ? 1 : first; // address 0 means "nothing"
    this.#bumpEnd = first + units;
  }

  #allocateLarge(size: number): number {
    const bytes = new Uint8Array(size);
    this.capacityBytes += size;
    const number = this.#freeLarge.pop();
    if (number === undefined) return ~(this.#large.push(bytes) - 1);
    this.#large[number] = bytes;
    return ~number;
  }
}
