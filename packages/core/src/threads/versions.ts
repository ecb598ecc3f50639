// The only shared memory between threads: version counters that invalidate cached replies. The main thread increments a
// node's counter before changing the node, so no cache serves an old value once the change is visible.

/** Number of version counters. Nodes may share one, which at worst invalidates a cached reply needlessly. */
const slots = 1 << 16;
const generationSlot = slots;

export class Versions {
  /** Required size of the shared buffer. */
  static readonly bytes = 4 * (slots + 1);
  readonly #counters: Int32Array;

  constructor(memory: ArrayBufferLike) {
    this.#counters = new Int32Array(memory);
  }

  static slotOf(node: number): number {
    return node & (slots - 1);
  }

  of(slot: number): number {
    return Atomics.load(this.#counters, slot);
  }

  /** A counter whose change invalidates all reply caches: after a new tree, server role or set of access rules. */
  get generation(): number {
    return this.of(generationSlot);
  }

  changeNode(node: number): void {
    Atomics.add(this.#counters, Versions.slotOf(node), 1);
  }

  nextGeneration(): void {
    Atomics.add(this.#counters, generationSlot, 1);
  }
}
