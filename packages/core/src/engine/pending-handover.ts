// The interval between a handover and the next role. Client connections stay open, and resume only under the announced
// leader in the very next epoch. The successor inherits the session owners.

import type { Epoch, HandOver } from '@corral/protocol';

type Owners = HandOver['owners'];

/** Longest time that client connections stay open without a leader. */
const keptMsMax = 1000;

export class PendingHandover {
  readonly #keptMs: number;
  #announced: { readonly over: HandOver; readonly epoch: Epoch } | undefined;
  /** The time at which the handover fails; Infinity if none is pending. */
  deadline = Infinity;

  constructor(syncLimitMs: number) {
    this.#keptMs = Math.min(keptMsMax, syncLimitMs);
  }

  get isPending(): boolean {
    return this.#announced !== undefined;
  }

  /** Records the announced successor of the leader of `epoch`. */
  announce(over: HandOver, epoch: Epoch, now: number): void {
    this.#announced = { over, epoch };
    this.deadline = now + this.#keptMs;
  }

  /**
   * Ends the wait for a leader handover. Returns the server of each session if the new leader is the announced one and began in
   * time.
   */
  take(leader: number, epoch: number, now: number): Owners | undefined {
    const { over, epoch: ended } = this.#announced ?? {};
    const isInTime = now < this.deadline;
    this.#forget();
    if (over === undefined || ended === undefined || !isInTime) return undefined;
    return leader === over.successor && epoch === ended + 1 ? over.owners : undefined;
  }

  /** Returns true once, when the handover has timed out. */
  hasFailed(now: number): boolean {
    if (now < this.deadline) return false;
    this.#forget();
    return true;
  }

  #forget(): void {
    this.#announced = undefined;
    this.deadline = Infinity;
  }
}
