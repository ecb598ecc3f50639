// Detects a split vote: a quorum takes part but does not agree, because of a partial partition or because only some
// know that a candidate is unreachable. If all dropped their candidates at once, they would just swap. So servers whose
// vote completes another quorum act first, and then the others take turns.

import type { Quorums } from '../quorum.ts';

/**
 * Time until an undecided election counts as a split vote, and between attempts to resolve the split. A healthy
 * election takes a few round trips.
 */
export const splitMs = 2000;

/** Stagger between servers' attempts to resolve a split vote. Below a round trip, two could swap votes forever. */
const apartMs = 100;

export class SplitVote {
  readonly #self: number;
  readonly #quorums: () => Quorums;
  readonly #takePart = new Set<number>();
  #attempts = 0;
  /** Time of the next attempt to resolve a split vote; Infinity until a quorum takes part in the election. */
  at = Infinity;

  constructor(self: number, quorums: () => Quorums) {
    this.#self = self;
    this.#quorums = quorums;
  }

  clear(): void {
    this.#takePart.clear();
    this.#attempts = 0;
    this.at = Infinity;
  }

  /** Records that a server has voted, in any round. */
  received(from: number, now: number): void {
    this.#takePart.add(from);
    const isQuorum = this.#quorums().isQuorum((sid) => sid === this.#self || this.#takePart.has(sid));
    if (this.at === Infinity && isQuorum) this.at = this.#next(now);
  }

  /**
   * Schedules the next attempt to resolve a split vote. True if it is this server's turn to drop its candidate; never
   * at the first attempt.
   */
  attempt(now: number): boolean {
    const { voters } = this.#quorums();
    this.at = this.#next(now);
    return this.#attempts++ % (voters.length + 1) === voters.indexOf(this.#self) + 1;
  }

  #next(now: number): number {
    return now + splitMs + apartMs * this.#quorums().voters.indexOf(this.#self);
  }
}
