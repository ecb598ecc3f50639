// Whether a vote that arrives counts: its sender may have another configuration, or be anybody. An operator is told of it
// once for each sender in an election, whatever else comes from there.

import { ballotNone } from '@corral/protocol';
import type { Notification } from '@corral/protocol';
import type { Quorums } from '../quorum.ts';
import type { HeardVote } from './vote.ts';

/** A round further ahead than this was not reached by counting. */
const roundStepMax = 2 ** 32;
export const roundMax = 2 ** 52;
/** Warnings for the operator. */
const differ = ': the server lines of the two may differ';
/** Senders remembered although no configuration names them. */
export const sendersMax = 64;

export class Scrutiny {
  readonly #quorums: () => Quorums;
  readonly #warn: (message: string) => void;
  readonly #noted = new Set<number>();

  constructor(quorums: () => Quorums, warn: (message: string) => void) {
    this.#quorums = quorums;
    this.#warn = warn;
  }

  /** The next election begins. */
  clear(): void {
    this.#noted.clear();
  }

  /** The vote that a notification casts, if it is for somebody who can be elected. */
  voteIn(from: number, notification: Notification): HeardVote | undefined {
    const { state, leader, zxid, round, peerEpoch, version } = notification;
    if (leader === undefined || zxid === undefined) return undefined;
    if (!this.#quorums().isVoter(leader)) {
      this.noteOnce(from, `server ${from} votes for server ${leader}, which is not a voter here${differ}`);
      return undefined;
    }
    return { state, leader, zxid, round, peerEpoch: peerEpoch ?? ballotNone, version };
  }

  /** Whether a round may follow `own`; one absurdly high would leave no room to count on. */
  isPlausible(from: number, round: number, own: number): boolean {
    if (round <= own + roundStepMax && round <= roundMax) return true;
    this.noteOnce(from, `server ${from} claims election round ${round}, far from ${own}: its vote is ignored`);
    return false;
  }

  /** A server without a vote may be an observer, or one that no configuration names. */
  isMember(from: number): boolean {
    const isMember = this.#quorums().knows(from);
    if (!isMember)
      this.noteOnce(from, `server ${from} is in no configuration here${differ}; a line server.${from} may be missing`);
    return isMember;
  }

  noteOnce(from: number, message: string): void {
    if (this.#noted.has(from)) return;
    if (this.#noted.size >= sendersMax) this.#noted.clear();
    this.#noted.add(from);
    this.#warn(message);
  }
}
