// The votes that were heard, one of each voter, and how they are counted.

import type { Quorums } from '../quorum.ts';
import { isEqualVote } from './vote.ts';
import type { HeardVote } from './vote.ts';

export class VoteTally {
  readonly #self: number;
  readonly #quorums: () => Quorums;
  readonly #votes = new Map<number, HeardVote>();

  constructor(self: number, quorums: () => Quorums) {
    this.#self = self;
    this.#quorums = quorums;
  }

  clear(): void {
    this.#votes.clear();
  }

  add(from: number, vote: HeardVote): void {
    this.#votes.set(from, vote);
  }

  /** The candidate that a server votes for. */
  candidateOf(sid: number): number | undefined {
    return this.#votes.get(sid)?.leader;
  }

  /** Tells whether a server has cast an equal vote; `isOwn` says so for this server. */
  supporters(vote: HeardVote, isOwn: boolean): (sid: number) => boolean {
    return (sid) => {
      if (sid === this.#self) return isOwn;
      const other = this.#votes.get(sid);
      return other !== undefined && isEqualVote(other, vote);
    };
  }

  /** Whether the other servers that have cast this vote are a quorum. */
  hasQuorum(vote: HeardVote): boolean {
    return this.#quorums().isQuorum(this.supporters(vote, false));
  }

  /** Whether a quorum has this vote, and the leader itself says that it leads; for this server `mayLead` says so. */
  isLed(vote: HeardVote, isOwn: boolean, mayLead: boolean): boolean {
    const isSelf = vote.leader === this.#self;
    const isLeader = isSelf ? mayLead : this.#votes.get(vote.leader)?.state === 'leading';
    const quorums = this.#quorums();
    // A server that is in no configuration has no address to give, so voters with larger ids cannot call it back. It may
    // hear only a leader that has proposed to add it, and that leader cannot begin without it.
    if (!quorums.knows(this.#self)) return isLeader;
    // A proposed configuration that only this server may know of is no reason to stay away from whoever leads.
    const needed = isSelf ? quorums : quorums.committed;
    return isLeader && needed.isQuorum(this.supporters(vote, isOwn));
  }

  /** The votes of candidates for themselves, if the other servers that have voted are no quorum without them. */
  get indispensable(): HeardVote[] {
    const hasVoted = (sid: number): boolean => sid === this.#self || this.#votes.has(sid);
    return [...this.#votes]
      .filter(
        ([from, { leader }]) => leader === from && !this.#quorums().isQuorum((sid) => sid !== from && hasVoted(sid)),
      )
      .map(([, vote]) => vote);
  }

  /** The votes that would have a quorum if this server cast them too. */
  get withinReach(): HeardVote[] {
    return [...this.#votes.values()].filter((vote) => this.#quorums().isQuorum(this.supporters(vote, true)));
  }
}
