// A simulated file: its cached content, its durable content, and the dirty sectors.

import { copyOf } from '../base/allocate.ts';
import type { Random } from '../base/random.ts';

/** The state of the page cache after a failed fsync. In every mode the data never becomes durable. */
export type SyncFailure = 'kept' | 'reverted' | 'garbage';

/** A disk writes a sector whole or not at all. */
export const sectorBytes = 512;
/** The kernel writes back whole pages, whose sectors may reach the disk in any order. */
const sectorsPerPage = 8;

const none = new Uint8Array(0);

export class SimFile {
  /** Content in the page cache. Bytes past `size` are undefined. */
  cached: Uint8Array = none;
  size = 0;
  /** Content on disk. Bytes past `durableSize` are zero. */
  durable: Uint8Array = none;
  durableSize = 0;
  /** Sectors whose cached content was not written back. */
  readonly dirty = new Set<number>();
  /** Lowest file offset that was written since the last fsync. */
  #writtenFrom = Infinity;
  #wasCut = false;

  read(offset: number, length: number): Uint8Array {
    return copyOf(this.cached.subarray(offset, Math.min(this.size, offset + length)));
  }

  /** Number of bytes sure to survive a power loss: synced, and not removed by an unsynced truncation. */
  get safeSize(): number {
    return Math.min(this.durableSize, this.size);
  }

  write(offset: number, bytes: Uint8Array): void {
    const end = offset + bytes.length;
    this.#extend(end);
    this.cached.set(bytes, offset);
    this.#touch(offset, end);
  }

  truncate(size: number): void {
    if (size > this.size) {
      this.#extend(size);
      return;
    }
    this.cached.fill(0, size, this.size);
    this.size = size;
    this.#wasCut = true;
    for (const sector of this.dirty) if (sector * sectorBytes >= size) this.dirty.delete(sector);
    if (size % sectorBytes !== 0) this.#touch(size - 1, size);
  }

  /** Writes back all dirty sectors. Returns true if the file was only appended to. */
  sync(): boolean {
    const before = this.durableSize;
    const onlyGrew = !this.#wasCut && this.#writtenFrom >= before - unsealedBytes;
    this.#writeBack(this.size, (sector) => this.dirty.has(sector));
    this.dirty.clear();
    this.#writtenFrom = Infinity;
    this.#wasCut = false;
    return onlyGrew;
  }

  /** Simulates a failed fsync: dirty pages are marked clean without being written; `mode` decides their content. */
  failSync(mode: SyncFailure): void {
    if (mode === 'reverted') {
      this.cached = copyOf(this.durable);
      this.size = this.durableSize;
    } else if (mode === 'garbage') {
      for (const sector of this.dirty) this.cached.fill(0, sector * sectorBytes, (sector + 1) * sectorBytes);
    }
    this.dirty.clear();
    this.#writtenFrom = Infinity;
    this.#wasCut = true;
  }

  /** Simulates a power loss: each unsynced page ends up old, new or torn, so any subset of the sectors survives. */
  power(random: Random): void {
    if (this.dirty.size > 0 || this.size !== this.durableSize) {
      const size = this.#sizeAfterPower(random);
      const isAllTorn = random.chance(50);
      const fates = new Map<number, number>();
      const kept = [...this.dirty].filter((sector) => {
        const page = Math.floor(sector / sectorsPerPage);
        let fate = fates.get(page);
        if (fate === undefined) fates.set(page, (fate = isAllTorn ? 2 : random.below(3)));
        return fate === 0 ? false : fate === 1 ? true : random.chance(50);
      });
      this.#writeBack(size, (sector) => kept.includes(sector));
    }
    this.cached = copyOf(this.durable);
    this.size = this.durableSize;
    this.dirty.clear();
    this.#writtenFrom = Infinity;
    this.#wasCut = false;
  }

  /** The old size, the new one, or, for a file that grew, a sector boundary between them. */
  #sizeAfterPower(random: Random): number {
    const { size, durableSize } = this;
    const [first, last] = [Math.ceil(durableSize / sectorBytes), Math.floor(size / sectorBytes)];
    if (first <= last && random.chance(20)) return random.between(first, last) * sectorBytes;
    return random.chance(50) ? size : durableSize;
  }

  /** Corrupts a sector, both on disk and in the cache. */
  damage(sector: number, mode: 'flip' | 'zero'): void {
    const start = sector * sectorBytes;
    const end = Math.min(start + sectorBytes, this.size);
    if (start >= end) return;
    if (mode === 'zero') this.cached.fill(0, start, end);
    else this.cached[start + ((end - start) >> 1)] ^= 0x10;
    this.durable = this.cached.slice(0, this.size);
    this.durableSize = this.size;
  }

  flip(offset: number, bit: number): void {
    this.durable[offset] = this.cached[offset] ^= 1 << bit;
  }

  /** Copies the sectors selected by `isWritten` from the page cache to disk; never-written bytes read as zeros. */
  #writeBack(size: number, isWritten: (sector: number) => boolean): void {
    if (size > this.durable.length) this.durable = copyOf(this.durable, Math.max(size, 2 * this.durable.length));
    else if (size < this.durableSize) this.durable.fill(0, size, this.durableSize);
    for (const sector of this.dirty) {
      const start = sector * sectorBytes;
      if (start >= size || !isWritten(sector)) continue;
      this.durable.set(this.cached.subarray(start, Math.min(start + sectorBytes, size)), start);
    }
    this.durableSize = size;
  }

  #extend(size: number): void {
    if (size > this.cached.length) this.cached = copyOf(this.cached, Math.max(size, 2 * this.cached.length));
    if (size > this.size) {
      this.#touch(this.size, size);
      this.size = size;
    }
  }

  #touch(start: number, end: number): void {
    if (end > headerBytes) this.#writtenFrom = Math.min(this.#writtenFrom, start);
    for (let sector = Math.floor(start / sectorBytes); sector * sectorBytes < end; sector++) this.dirty.add(sector);
  }
}

/** Size of a log's trailer. Each batch overwrites it, so a write this far before the end is still an append. */
const unsealedBytes = 28;
/** Size of a log's header. An append may update it, which changes no record. */
const headerBytes = 16;
