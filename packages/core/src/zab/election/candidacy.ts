// This server's eligibility in an election: whether it may vote or lead, and with which epoch and zxid. A voter that
// may have lost acknowledged transactions does not vote, but may follow the winner.

import { zxidNone } from '@corral/protocol';
import type { Ballot } from '@corral/protocol';
import type { ElectionOptions, HistoryEnd } from './options.ts';
import type { Vote } from './vote.ts';

export class Candidacy {
  readonly #o: ElectionOptions;
  #end: HistoryEnd | undefined;
  #canLead = false;
  /** True if this server's vote counts toward a quorum. */
  isCounted = false;

  constructor(options: ElectionOptions) {
    this.#o = options;
  }

  /** Rereads history and configuration at the start of an election. */
  renew(): void {
    const { sid, ownVote } = this.#o;
    const quorums = this.#o.quorums();
    this.#end = ownVote();
    const hasVote = this.#end !== undefined && this.#end.zxid !== zxidNone;
    this.isCounted = hasVote && quorums.isVoter(sid);
    this.#canLead = hasVote && quorums.committed.isVoter(sid);
  }

  /** True if this server is configured as a voter, but abstains because it may have lost data. */
  get abstains(): boolean {
    return !this.isCounted && this.#o.quorums().isVoter(this.#o.sid);
  }

  /** True if this server's currentEpoch is above 0, so it has had a leader before. */
  get hasPast(): boolean {
    return (this.#end?.peerEpoch ?? 0) > 0;
  }

  /** The vote for itself that starts each round; undefined if this server cannot lead. */
  vote(round: number): Vote | undefined {
    return this.#canLead && this.mayVoteFor(this.#end!) ? { leader: this.#o.sid, round, ...this.#end! } : undefined;
  }

  mayVoteFor(end: HistoryEnd): boolean {
    return this.#o.lacksSeenData?.(end) !== true;
  }

  /** A notification that asks for the leader without casting a vote. */
  question(round: number): Ballot {
    const { sid, peerType } = this.#o;
    if (this.abstains)
      return { state: 'looking', leader: sid, zxid: zxidNone, round, peerEpoch: this.#end?.peerEpoch ?? 0 };
    const role = this.#o.quorums().member(sid)?.role ?? peerType;
    const reach = role === 'observer' ? undefined : this.#end;
    return { state: 'looking', leader: undefined, zxid: reach?.zxid, round, peerEpoch: reach?.peerEpoch };
  }
}
