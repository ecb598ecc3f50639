// Decides when a part of the tree is compacted, and runs that work in slices. Compaction moves bytes but changes no node
// and no node index, so snapshots and scans in progress do not notice it.

import type { Thresholds } from '../base/thresholds.ts';

/** A compaction in progress. It yields the work that it has done, in bytes copied; the tree may change at each yield. */
export type Compaction = Generator<number, void>;

export interface Compactable {
  /** Memory that the part occupies, including `unusedBytes`. */
  readonly heldBytes: number;
  readonly unusedBytes: number;
  /** Running total of the memory that the part has left to the garbage collector. */
  readonly releasedBytes: number;
  compact(): Compaction;
}

/** True if the unused memory is worth moving the used memory for. */
export const isSparse = (held: number, unused: number): boolean => 4 * unused > held - unused;

/** A part that is mostly unused, by more than this, does not wait for the next tick. */
const urgentBytes = 32 << 20;

function* inTurn(parts: readonly Compactable[]): Compaction {
  for (const part of parts) yield* part.compact();
}

export class Compactor {
  readonly #thresholds: Thresholds;
  readonly #parts: readonly Compactable[];
  #running: Compaction | undefined;

  /** `values` is the only part that writes can leave unused as fast as they arrive. */
  constructor(thresholds: Thresholds, values: Compactable, ...tables: readonly Compactable[]) {
    this.#thresholds = thresholds;
    this.#parts = [values, ...tables];
  }

  get heldBytes(): number {
    return this.#parts.reduce((sum, part) => sum + part.heldBytes, 0);
  }

  get unusedBytes(): number {
    return this.#parts.reduce((sum, part) => sum + part.unusedBytes, 0);
  }

  get releasedBytes(): number {
    return this.#parts.reduce((sum, part) => sum + part.releasedBytes, 0);
  }

  /** Starts a compaction if one is due. One per tick bounds the cost under constant churn. True if `slice` has work. */
  tick(): boolean {
    const isDue = ({ heldBytes, unusedBytes }: Compactable): boolean =>
      unusedBytes > this.#thresholds.unusedBytesMax && isSparse(heldBytes, unusedBytes);
    if (this.#parts.some(isDue)) this.#running ??= inTurn(this.#parts.filter(isDue));
    return this.#running !== undefined;
  }

  /** Continues the compaction, which invalidates all borrowed bytes and pages. True if work is left. */
  slice(bytesMax: number = this.#thresholds.compactionSliceBytes): boolean {
    if (this.#running === undefined) {
      const values = this.#parts[0];
      if (values.unusedBytes <= urgentBytes || 2 * values.unusedBytes <= values.heldBytes) return false;
      this.#running = values.compact();
    }
    for (let bytes = 0; bytes < bytesMax;) {
      const step = this.#running.next();
      if (step.done === true) {
        this.#running = undefined;
        return false;
      }
      bytes += step.value;
    }
    return true;
  }
}
