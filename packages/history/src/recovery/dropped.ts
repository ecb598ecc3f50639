// The missing nodes whose tombstones were dropped. A Bloom filter finds those that may be created again, and a second
// replay follows just these, so the counts of missing nodes stay exact.

import { keyOf } from '@corral/storage';
import type { Subtree } from './runs.ts';

type Counted = Pick<Subtree, 'run' | 'series'>;

const followedBytes = 100;

export class Dropped {
  readonly #filter: Uint8Array;
  readonly #followed = new Map<string, Counted | undefined>();
  /** The memory of the followed paths. */
  bytes = 0;

  constructor(filterBytes: number) {
    this.#filter = new Uint8Array(Math.ceil(filterBytes));
  }

  add(path: string, { run, series }: Counted): void {
    if (this.#followed.has(path)) this.#followed.set(path, { run, series });
    else for (const bit of this.#bitsOf(path)) this.#filter[bit >>> 3] |= 1 << (bit & 7);
  }

  /** Notes a write, and returns where the node counts as missing. Only the second replay always knows that. */
  take(path: string): Counted | undefined {
    const counted = this.#followed.get(path);
    if (!this.#followed.has(path)) {
      if (this.#bitsOf(path).some((bit) => (this.#filter[bit >>> 3] & (1 << (bit & 7))) === 0)) return undefined;
      this.bytes += followedBytes + path.length;
    }
    this.#followed.set(path, undefined);
    return counted;
  }

  /** Prepares the second replay. */
  rewind(): void {
    this.#filter.fill(0);
    for (const path of this.#followed.keys()) this.#followed.set(path, undefined);
  }

  #bitsOf(path: string): number[] {
    return [path, path + path].map((text) => (keyOf(text, 'node') >>> 0) % (8 * this.#filter.length));
  }
}
