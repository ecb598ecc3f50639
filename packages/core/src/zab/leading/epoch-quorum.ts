// Quorum counting for Zab's discovery phase. The leader picks an epoch above all that a quorum has accepted, and
// verifies that no server in that quorum has a more recent history. The epoch is durable on the leader before
// LEADERINFO, and on a learner before ACKEPOCH.

import { epochMax } from '@corral/protocol';
import type { Epoch, Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';

/**
 * Maximum lead of a learner's accepted epoch over the leader's, so that a forged one cannot exhaust the epochs. A real
 * voter is a few failed elections ahead; one further ahead needs several discoveries (epoch-claims.ts).
 */
export const epochStepMax = 64;

export class EpochQuorum {
  readonly #self: number;
  readonly #isQuorum: (has: (sid: number) => boolean) => boolean;
  readonly #start: number;
  #highest: number;
  readonly #followers = new Set<number>();
  readonly #promises = new Set<number>();
  /** The new epoch. Set once, when a quorum has sent FOLLOWERINFO. */
  epoch: Epoch | undefined;
  isPromised = false;

  /** `start`: this server's accepted epoch, or a higher one that peers have claimed. */
  constructor(self: number, start: number, isQuorum: (has: (sid: number) => boolean) => boolean) {
    this.#self = self;
    this.#isQuorum = isQuorum;
    this.#start = this.#highest = start;
    this.#followers.add(self);
    this.#promises.add(self);
  }

  /** A learner's accepted epoch counts only if it is at most `epochStepMax` ahead. */
  isPlausible(accepted: number): boolean {
    return accepted >= 0 && accepted <= this.#start + epochStepMax && accepted < epochMax;
  }

  /** Counts a member's FOLLOWERINFO. True if it completes the quorum, which fixes the epoch. */
  followerInfo(sid: number, accepted: number): boolean {
    if (this.epoch !== undefined || this.#highest >= epochMax) return false;
    this.#highest = Math.max(this.#highest, accepted);
    this.#followers.add(sid);
    if (!this.#isQuorum((candidate) => this.#followers.has(candidate))) return false;
    this.epoch = (this.#highest + 1) as Epoch;
    invariant(this.epoch > this.#start, 'a new epoch is above every accepted one');
    return true;
  }

  /** True if no new epoch can be chosen, because the maximum is already accepted. */
  get isUsedUp(): boolean {
    return this.epoch === undefined && this.#highest >= epochMax;
  }

  /** Counts a member's first ACKEPOCH for this epoch. True if it completes the quorum. */
  ackEpoch(sid: number): boolean {
    invariant(this.epoch !== undefined, 'the new epoch is chosen before any ACKEPOCH counts', { sid });
    if (this.isPromised) return false;
    this.#promises.add(sid);
    this.isPromised = this.#isQuorum((candidate) => this.#promises.has(candidate));
    return this.isPromised;
  }

  /** Stops counting a disconnected member, unless it has sent the same packets on another connection. */
  lost(sid: number, hasSentInfo: boolean, hasPromised: boolean): void {
    if (sid === this.#self) return;
    if (this.epoch === undefined && !hasSentInfo) this.#followers.delete(sid);
    if (!this.isPromised && !hasPromised) this.#promises.delete(sid);
  }
}

/** Compares a learner's history with the leader's: by current epoch, then by last zxid. */
export const isAhead = (epoch: number, zxid: number, ownEpoch: number, ownZxid: Zxid): boolean =>
  epoch > ownEpoch || (epoch === ownEpoch && zxid > ownZxid);
