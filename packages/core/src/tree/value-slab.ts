// The slab of paths and data. Blocks do not record their node, so a compaction finds them by scanning the rows.

import type { Compactable, Compaction } from './compactor.ts';
import { int } from './row-table.ts';
import type { RowTable } from './row-table.ts';
import { Slab } from './slab.ts';
import type { FreeMemory } from './slab.ts';

/** The work of reading a row, and the overhead of moving a block, in bytes that could be copied instead. */
const rowCost = 32;
const moveCost = 128;
const stepsPerSlice = 16;

/** Far less than a compaction tolerates, for a tree that must make room. */
const hasUnusedMemory = (held: number, unused: number): boolean => 32 * unused > held;

export class ValueSlab extends Slab implements Compactable {
  readonly #rows: RowTable;
  readonly #stepBytes: number;

  constructor(rows: RowTable, sliceBytes: number) {
    super();
    this.#rows = rows;
    this.#stepBytes = sliceBytes / stepsPerSlice;
  }

  *compact(): Compaction {
    if (this.retireSparse()) yield* this.#evacuateAll();
  }

  /** Frees the data of all nodes but the `kept` ones, and then the memory around the remaining blocks. */
  dropValues(isKept: (node: number) => boolean, freeMemory: FreeMemory): void {
    const rows = this.#rows;
    this.freeMemory = freeMemory;
    for (let node = 0; node < rows.used; node = rows.skipEmpty(node + 1)) {
      const ints = rows.ints(node);
      const row = rows.row(node);
      if (!rows.isLive(node) || ints[row + int.dataLength] <= 0 || isKept(node)) continue;
      this.free(ints[row + int.dataAddress], ints[row + int.dataLength]);
      ints[row + int.dataAddress] = 0;
    }
    while (this.retireSparse(hasUnusedMemory)) Array.from(this.#evacuateAll());
    this.freeMemory = undefined;
  }

  *#evacuateAll(): Compaction {
    const rows = this.#rows;
    let work = 0;
    for (let node = 0, end = rows.used; node < end; node = rows.skipEmpty(node + 1)) {
      work += rowCost;
      if (rows.isLive(node))
        work +=
          this.#evacuate(node, int.pathAddress, int.pathLength) + this.#evacuate(node, int.dataAddress, int.dataLength);
      if (work < this.#stepBytes) continue;
      yield work;
      work = 0;
    }
  }

  /** Moves a node's block if its chunk is retired, and returns the work done. */
  #evacuate(node: number, addressField: number, lengthField: number): number {
    const ints = this.#rows.ints(node);
    const row = this.#rows.row(node);
    if (!this.isRetired(ints[row + addressField])) return 0;
    ints[row + addressField] = this.move(ints[row + addressField], ints[row + lengthField]);
    return moveCost + ints[row + lengthField];
  }
}
