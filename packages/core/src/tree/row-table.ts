// The rows of numbers that describe nodes, in pages, so that a large tree grows without copying.
//
// A node keeps its index for life, because sessions, snapshots and scans refer to it. So a sparse page is packed: it keeps
// only its live rows, and a table of their positions. It is unpacked when its free indexes are needed again.

import { isSparse } from './compactor.ts';
import type { Compactable, Compaction } from './compactor.ts';
import { Slab } from './slab.ts';
import type { FreeMemory } from './slab.ts';

/** Offsets of the 64-bit fields in a row, counted in doubles. */
export const long = { czxid: 0, mzxid: 1, pzxid: 2, ctime: 3, mtime: 4 } as const;

/** Offsets of the 32-bit fields in a row. Fields that are read together are adjacent. */
export const int = {
  version: 10,
  /** The stored cversion: number of children ever created. */
  cversion: 11,
  aversion: 12,
  ownerHigh: 13,
  ownerLow: 14,
  aclId: 15,
  dataAddress: 16,
  /** Length of the node's data in bytes; -1 for null data. */
  dataLength: 17,
  childCount: 18,
  pathAddress: 19,
  pathLength: 20,
  nextSibling: 21,
  firstChild: 22,
  /** Index of the parent node: -1 for the root, -2 for an unused row. */
  parent: 23,
  previousSibling: 24,
  hash: 25,
  /** CRC-32 of path and data. */
  content: 26,
  /** CRC-32 that this node contributes to the tree digest. */
  digest: 27,
} as const;

const rowInts = 28;
const rowBytes = 4 * rowInts;
const pageShift = 14;
const pageRows = 1 << pageShift;
const rowMask = pageRows - 1;
/** Initial size of the first page. It doubles as needed, so that a small tree uses little memory. */
const firstRows = 128;
const none = -1;
const free = -2;
/** The field that links the free rows of a page. */
const nextFree = int.previousSibling;
/**
 * The page for an invalid index such as -1. Reading it must not throw: a learner replies from whatever the leader has
 * committed, even if that names a node that is missing here.
 */
const [noInts, noLongs] = [new Int32Array(0), new Float64Array(0)];
const noPositions = new Uint16Array(pageRows);

interface Page {
  address: number;
  live: number;
  /** Index of the first free row, or -1. Always -1 in a packed page. */
  firstFree: number;
  /** In a packed page: the position of each index's row. All free indexes share the row at position 0. */
  positions: Uint16Array | undefined;
}

export class RowTable implements Compactable {
  readonly #slab = new Slab();
  readonly #pages: Page[] = [];
  /** The rows of each page as 32-bit integers. `#longs` views the same memory as doubles. */
  readonly #ints: Int32Array[] = [];
  readonly #longs: Float64Array[] = [];
  /** The pages whose `firstFree` is not -1. */
  #withFree: Page[] = [];
  #packedCount = 0;
  #capacity = firstRows;
  /** Number of live rows. */
  count = 0;
  /** Indexes ever used: live rows are among [0, used). */
  used = 0;

  constructor() {
    this.#addPage(firstRows);
  }

  /** The page of a node. It is valid until the next `take` or compaction. */
  ints(node: number): Int32Array {
    return this.#ints[node >> pageShift] ?? noInts;
  }

  /** The page of a node, viewed as doubles for its 64-bit fields. */
  longs(node: number): Float64Array {
    return this.#longs[node >> pageShift] ?? noLongs;
  }

  /** Offset of a node's row in `ints(node)`. Half of it is the offset in `longs(node)`. */
  row(node: number): number {
    return (this.#packedCount === 0 ? node & rowMask : this.#position(node)) * rowInts;
  }

  #position(node: number): number {
    return this.#pages[node >> pageShift]?.positions?.[node & rowMask] ?? node & rowMask;
  }

  isLive(node: number): boolean {
    return node >= 0 && node < this.used && this.ints(node)[this.row(node) + int.parent] !== free;
  }

  /** The first index from `node` on that may be live, skipping empty pages. */
  skipEmpty(node: number): number {
    while (node < this.used && this.#pages[node >> pageShift].live === 0) node = (node | rowMask) + 1;
    return node;
  }

  /** Allocates an index, whose row is zeroed. */
  protected take(): number {
    if (this.#withFree.length === 0 && this.#packedCount > 0) this.#unpack();
    this.count++;
    if (this.#withFree.length === 0) {
      if (this.used === this.#capacity) this.#grow();
      this.#pages[this.used >> pageShift].live++;
      return this.used++;
    }
    const page = this.#withFree[this.#withFree.length - 1];
    const node = page.firstFree;
    const row = this.row(node);
    page.live++;
    page.firstFree = this.ints(node)[row + nextFree];
    if (page.firstFree === none) this.#withFree.pop();
    this.ints(node).fill(0, row, row + rowInts);
    return node;
  }

  protected release(node: number): void {
    const page = this.#pages[node >> pageShift];
    page.live--;
    this.count--;
    if (page.positions === undefined) this.#listFree(page, node);
    else page.positions[node & rowMask] = 0;
  }

  #listFree(page: Page, node: number): void {
    const ints = this.ints(node);
    const row = this.row(node);
    ints[row + int.parent] = free;
    ints[row + nextFree] = page.firstFree;
    if (page.firstFree === none) this.#withFree.push(page);
    page.firstFree = node;
  }

  #grow(): void {
    if (this.#capacity < pageRows) {
      this.#capacity *= 2;
      this.#rebuild(0, this.#capacity, (to, from) => to.set(from));
    } else {
      this.#capacity += pageRows;
      this.#addPage(pageRows);
    }
  }

  #addPage(rows: number): void {
    this.#allocate(this.#pages.push({ address: 0, live: 0, firstFree: none, positions: undefined }) - 1, rows);
  }

  #allocate(number: number, rows: number): Int32Array {
    const address = (this.#pages[number].address = this.#slab.allocate(rows * rowBytes));
    const ints = (this.#ints[number] = this.#slab.ints(address, rows * rowInts).fill(0));
    this.#longs[number] = new Float64Array(ints.buffer, ints.byteOffset, ints.length >> 1);
    return ints;
  }

  /** Moves a page to a new block of `rows` zeroed rows, which `fill` copies into. */
  #rebuild(number: number, rows: number, fill: (to: Int32Array, from: Int32Array) => void): void {
    const { address } = this.#pages[number];
    const from = this.#ints[number];
    fill(this.#allocate(number, rows), from);
    this.#slab.free(address, from.byteLength);
  }

  /** Frees all rows. The table is unusable afterward. */
  discard(freeMemory: FreeMemory): void {
    this.#slab.discard(freeMemory);
  }

  // Compaction.

  get heldBytes(): number {
    return this.#slab.heldBytes;
  }

  get unusedBytes(): number {
    const rows = this.#ints.reduce((sum, { length }) => sum + length / rowInts, 0);
    return this.#slab.unusedBytes + (rows - this.count - (this.#capacity - this.used)) * rowBytes;
  }

  get releasedBytes(): number {
    return this.#slab.releasedBytes;
  }

  *compact(): Compaction {
    // The last page stays unpacked while it has indexes that were never used.
    for (let number = 0; number < this.used >> pageShift; number++) {
      const rows = this.#ints[number].length / rowInts;
      if (!isSparse(rows, rows - 1 - this.#pages[number].live)) continue;
      this.#pack(number);
      yield pageRows * rowBytes;
    }
    if (!this.#slab.retireSparse()) return;
    for (const [number, page] of this.#pages.entries()) {
      if (!this.#slab.isRetired(page.address)) continue;
      this.#rebuild(number, this.#ints[number].length / rowInts, (to, from) => to.set(from));
      yield this.#ints[number].byteLength;
    }
  }

  #pack(number: number): void {
    const page = this.#pages[number];
    const positions = page.live === 0 ? noPositions : new Uint16Array(pageRows);
    this.#rebuild(number, page.live + 1, (to, from) => {
      to[int.parent] = free;
      to[int.firstChild] = to[int.nextSibling] = to[int.aclId] = none;
      for (let index = 0, packed = 0; packed < page.live; index++) {
        const position = page.positions?.[index] ?? index;
        if (from[position * rowInts + int.parent] !== free) copyRow(to, (positions[index] = ++packed), from, position);
      }
    });
    if (page.positions === undefined) this.#packedCount++;
    page.positions = positions;
    page.firstFree = none;
    this.#withFree = this.#withFree.filter((other) => other !== page);
  }

  /** Makes the free indexes of the first packed page available. */
  #unpack(): void {
    const number = this.#pages.findIndex(({ positions }) => positions !== undefined);
    const page = this.#pages[number];
    const positions = page.positions!;
    page.positions = undefined;
    this.#packedCount--;
    this.#rebuild(number, pageRows, (to, from) => {
      for (let index = rowMask; index >= 0; index--) {
        copyRow(to, index, from, positions[index]);
        if (positions[index] === 0) this.#listFree(page, (number << pageShift) + index);
      }
    });
  }
}

function copyRow(to: Int32Array, toPosition: number, from: Int32Array, fromPosition: number): void {
  for (let i = 0; i < rowInts; i++) to[toPosition * rowInts + i] = from[fromPosition * rowInts + i];
}
