// A hash table from path to node index, with linear probing. Each slot stores the hash too, so that a lookup reads no
// other node's row.
//
// A large table is split into shards that grow and shrink separately. Rehashing ten million entries at once would block the event
// loop for a second.

import type { Compactable, Compaction } from './compactor.ts';
import { Slab } from './slab.ts';
import { defaultThresholds } from '../base/thresholds.ts';

/**
 * The secret seed makes it hard for a client to choose paths that collide. The shift matters: without it, as in FNV, only the low
 * bits of the seed decide which paths do, and a client can try all of their values.
 */
export function hashPath(seed: number, bytes: Uint8Array, start: number, end: number): number {
  let hash = seed | 0;
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ bytes[at], 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash;
}

/** Resolves hash collisions by comparing the actual path. */
export interface Paths {
  isAt(node: number, bytes: Uint8Array, start: number, end: number): boolean;
}

const firstSlots = 64;
/** A shard of at most this many slots does not shrink. */
const keptSlots = 256;
const shardBits = 10;
const shardShift = 32 - shardBits;

export class PathIndex implements Compactable {
  readonly #slab = new Slab();
  /** The block of each shard. */
  readonly #addresses: number[] = [];
  /** Slot i of a shard: the hash at 2i, and at 2i + 1 the node plus one, which is 0 in an empty slot. */
  #shards = [this.#allocate(0, 2 * firstSlots)];
  #counts = [0];
  /** Keeps the result of `warm`, so that the compiler does not eliminate its reads. */
  #warmed = 0;
  readonly #shardedFrom: number;

  constructor(shardedFrom: number = defaultThresholds.shardedFrom) {
    this.#shardedFrom = shardedFrom;
  }

  #shardOf(hash: number): number {
    return (hash >>> shardShift) & (this.#shards.length - 1);
  }

  /** The node whose path is bytes[start, end) and has this hash; -1 when there is none. */
  find(hash: number, paths: Paths, bytes: Uint8Array, start: number, end: number): number {
    const slots = this.#shards[this.#shardOf(hash)];
    const mask = slots.length - 1;
    for (let at = (hash << 1) & mask; slots[at + 1] !== 0; at = (at + 2) & mask)
      if (slots[at] === hash && paths.isAt(slots[at + 1] - 1, bytes, start, end)) return slots[at + 1] - 1;
    return -1;
  }

  /**
   * Prefetches the first slot for each hash. In a large table each is a CPU cache miss, and here the misses overlap.
   */
  warm(hashes: ArrayLike<number>, count: number): void {
    let sum = this.#warmed;
    for (let i = 0; i < count; i++) {
      const slots = this.#shards[this.#shardOf(hashes[i])];
      sum ^= slots[(hashes[i] << 1) & (slots.length - 1)];
    }
    this.#warmed = sum;
  }

  /** Inserts a node. Returns true if another node has the same hash. */
  add(hash: number, node: number): boolean {
    if (this.#shards.length === 1 && this.#counts[0] === this.#shardedFrom) this.#cut();
    const shard = this.#shardOf(hash);
    // Keep the load factor at most 5/8. Above it, probes for a missing path quickly get long.
    if (16 * ++this.#counts[shard] > 5 * this.#shards[shard].length) this.#resize(shard, 2);
    return put(this.#shards[shard], hash, node + 1);
  }

  #cut(): void {
    const [slots] = this.#shards;
    const [address] = this.#addresses;
    this.#shards = Array.from({ length: 1 << shardBits }, (_, shard) => this.#allocate(shard, 2 * firstSlots));
    this.#counts = this.#shards.map(() => 0);
    for (let at = 0; at < slots.length; at += 2) if (slots[at + 1] !== 0) this.add(slots[at], slots[at + 1] - 1);
    this.#slab.free(address, slots.byteLength);
  }

  /** Removes a node, which must have been added with the same `hash`. */
  remove(hash: number, node: number): void {
    const shard = this.#shardOf(hash);
    const slots = this.#shards[shard];
    const mask = slots.length - 1;
    let gap = (hash << 1) & mask;
    while (slots[gap + 1] !== node + 1) gap = (gap + 2) & mask;
    // A probe stops at an empty slot, so shift an entry back if the gap is between its home slot and its position.
    for (let at = (gap + 2) & mask; slots[at + 1] !== 0; at = (at + 2) & mask) {
      if (((at - (slots[at] << 1)) & mask) < ((at - gap) & mask)) continue;
      slots[gap] = slots[at];
      slots[gap + 1] = slots[at + 1];
      gap = at;
    }
    slots[gap + 1] = 0;
    // Halve a shard at a load factor of 1/8.
    if (16 * --this.#counts[shard] < slots.length && slots.length > 2 * keptSlots && this.#shards.length > 1)
      this.#resize(shard, 1 / 2);
  }

  #allocate(shard: number, length: number): Int32Array {
    this.#addresses[shard] = this.#slab.allocate(4 * length);
    return this.#slab.ints(this.#addresses[shard], length).fill(0);
  }

  #resize(shard: number, factor: number): void {
    const slots = this.#shards[shard];
    const address = this.#addresses[shard];
    this.#shards[shard] = this.#allocate(shard, factor * slots.length);
    putAll(this.#shards[shard], slots);
    this.#slab.free(address, slots.byteLength);
  }

  get heldBytes(): number {
    return this.#slab.heldBytes;
  }

  get unusedBytes(): number {
    return this.#slab.unusedBytes;
  }

  get releasedBytes(): number {
    return this.#slab.releasedBytes;
  }

  *compact(): Compaction {
    if (!this.#slab.retireSparse()) return;
    for (let shard = 0; shard < this.#shards.length; shard++) {
      if (!this.#slab.isRetired(this.#addresses[shard])) continue;
      const { length, byteLength } = this.#shards[shard];
      this.#addresses[shard] = this.#slab.move(this.#addresses[shard], byteLength);
      this.#shards[shard] = this.#slab.ints(this.#addresses[shard], length);
      yield byteLength;
    }
  }
}

/** A function of its own: V8 optimizes the loop while it runs, and would deoptimize at any code after it, each time. */
function putAll(to: Int32Array, from: Int32Array): void {
  for (let at = 0; at < from.length; at += 2) if (from[at + 1] !== 0) put(to, from[at], from[at + 1]);
}

function put(slots: Int32Array, hash: number, value: number): boolean {
  const mask = slots.length - 1;
  let isKnown = false;
  let at = (hash << 1) & mask;
  for (; slots[at + 1] !== 0; at = (at + 2) & mask) if (slots[at] === hash) isKnown = true;
  slots[at] = hash;
  slots[at + 1] = value;
  return isKnown;
}
