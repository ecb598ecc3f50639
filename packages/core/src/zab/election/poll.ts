// One election, like ZooKeeper's FastLeaderElection.lookForLeader. It may take several rounds. Within a round, this
// server's vote only changes to a better one, as ordered by totalOrderPredicate (`isBetter` in vote.ts).

import { zxidNone } from '@corral/protocol';
import type { Ballot, Notification } from '@corral/protocol';
import type { Candidacy } from './candidacy.ts';
import type { FailedCandidates } from './failed-candidates.ts';
import type { EmptyVoters } from './new-ensemble.ts';
import type { ElectionOptions } from './options.ts';
import { ResendTimer } from './resend-timer.ts';
import { roundMax, sendersMax } from './vote-validation.ts';
import type { VoteValidator } from './vote-validation.ts';
import { splitMs } from './split-vote.ts';
import type { SplitVote } from './split-vote.ts';
import { VoteTally } from './vote-tally.ts';
import { isBetter, isEqualVote } from './vote.ts';
import type { ReceivedVote, Vote } from './vote.ts';

/** Minimum interval between replies to a non-voter. */
const answerPauseMs = 20;
/** Longest wait for a candidate to report LEADING: time for two attempts to resolve a split vote. */
const candidateTimeoutMs = 2.5 * splitMs;

/** State that earlier elections leave to the next one. */
export interface ElectionMemory {
  readonly candidacy: Candidacy;
  readonly emptyVoters: EmptyVoters;
  readonly failed: FailedCandidates;
  readonly validator: VoteValidator;
  readonly split: SplitVote;
  /** True if this server has had an established leader since startup, so its election connections already exist. */
  wasEstablished: boolean;
  /** Elections since the last established leader, including the current one. */
  elections: number;
}

export class Poll {
  /** ZooKeeper's logical clock. It is not stored; after a restart it catches up from notifications. */
  round: number;
  /** The winning vote. Once it is set, the election is over. */
  decision: Vote | undefined;
  /** True if the leader already had followers when this server found it. */
  hasJoinedOthers = false;
  readonly #o: ElectionOptions;
  readonly #memory: ElectionMemory;
  readonly #firstRound: number;
  #proposal: Vote | undefined;
  /** Votes of this round. */
  readonly #received: VoteTally;
  /** Votes of servers that have a leader, whatever the round. */
  readonly #outOfElection: VoteTally;
  /** Servers that have taken part in this round and are connected to this one. */
  readonly #participants = new Set<number>();
  /** Servers that claimed to lead without a visible quorum. One that is LOOKING again has failed to lead. */
  readonly #claimedLeaders = new Set<number>();
  readonly #answered = new Map<number, number>();
  readonly #resend: ResendTimer;
  #finalizeAt = Infinity;

  constructor(options: ElectionOptions, memory: ElectionMemory, round: number) {
    this.#o = options;
    this.#memory = memory;
    this.round = this.#firstRound = round;
    this.#resend = new ResendTimer(options);
    this.#received = new VoteTally(options.sid, options.quorums);
    this.#outOfElection = new VoteTally(options.sid, options.quorums);
  }

  begin(now: number): void {
    this.#resend.restart(now);
    this.#memory.candidacy.renew();
    this.#startRound();
    this.#broadcast();
    this.#tryNewEnsemble(now);
    this.#check(now);
  }

  /** Time of the election's next timeout, when `tick` must be called. */
  get deadline(): number {
    return Math.min(this.#resend.at, this.#finalizeAt, this.#memory.split.at);
  }

  tick(now: number): void {
    if (now >= this.#finalizeAt) return void (this.decision = this.#proposal!);
    if (now >= this.#memory.split.at) this.#endSplit(now);
    if (now < this.#resend.at) return;
    this.#resend.backOff(now);
    this.#broadcast();
  }

  // Incoming notifications.

  connected(sid: number, now: number): void {
    this.answer(sid);
    this.#resend.connected(sid, now);
  }

  receive(from: number, notification: Notification, now: number): void {
    this.#resend.restart(now);
    if (notification.state === 'looking') this.#receiveLooking(from, notification, now);
    else if (notification.state !== 'observing') this.#receiveSettled(from, notification, now);
  }

  #receiveLooking(from: number, notification: Notification, now: number): void {
    const { candidacy, failed, validator, split } = this.#memory;
    if (notification.zxid === zxidNone) {
      if (candidacy.isCounted && notification.round <= this.round) this.answer(from);
      return this.#tryNewEnsemble(now);
    }
    const vote = validator.voteIn(from, notification);
    if (vote === undefined || !validator.isPlausible(from, vote.round, this.round)) return;
    // Drop a vote of an older round, unless this server has no candidate: then peers ignore its round, and it may go
    // back.
    if (vote.round < this.round && this.#proposal !== undefined) {
      if (candidacy.isCounted) this.answer(from);
      return;
    }
    const isNewRound = vote.round !== this.round;
    if (isNewRound) {
      if (this.#claimedLeaders.delete(from)) failed.unused(from, 0, now);
      this.round = vote.round;
      this.#startRound();
    }
    this.#participants.add(from);
    if (candidacy.isCounted) split.received(from, now);
    this.#received.add(from, vote);
    // A non-voter retries a failed candidate that a quorum votes for: the candidate may need it as a joining voter.
    if (!candidacy.isCounted && this.#received.hasQuorum(vote)) failed.endBackoff(vote.leader, now);
    if (this.#prefers(from, vote, now)) {
      const { leader, zxid, round, peerEpoch } = vote;
      this.#proposal = { leader, zxid, round, peerEpoch };
      this.#finalizeAt = Infinity;
      this.#broadcastVote();
    } else if (isNewRound) this.#broadcastVote();
    else if (candidacy.isCounted && this.#proposal !== undefined && isBetter(this.#proposal, vote, this.#weight)) {
      // The sender may have missed the broadcast of this server's better vote.
      this.answer(from);
    }
    this.#tryNewEnsemble(now);
    this.#check(now);
  }

  #receiveSettled(from: number, notification: Notification, now: number): void {
    const { candidacy, validator } = this.#memory;
    const vote = validator.voteIn(from, notification);
    if (vote === undefined) return;
    if (vote.state === 'leading' && vote.leader === from && !this.#claimedLeaders.has(from)) {
      this.#claimedLeaders.add(from);
      // Resend our vote soon: followers name their leader only when asked, and it may need this server for a quorum.
      this.#resend.resetBackoff(now);
      if (this.#finalizeAt !== Infinity && this.#awaitsCandidate && this.#ownVoteEquals(vote))
        return void (this.decision = this.#proposal);
    }
    const mayLead = candidacy.isCounted && vote.round === this.round;
    if (vote.round === this.round) {
      this.#received.add(from, vote);
      if (this.#received.isLed(vote, this.#ownVoteEquals(vote), mayLead)) return this.#join(vote);
    }
    this.#outOfElection.add(from, vote);
    if (!this.#outOfElection.isLed(vote, false, mayLead)) return;
    if (vote.round >= 0 && validator.isPlausible(from, vote.round, this.round)) this.round = vote.round;
    this.#join(vote);
  }

  #join(vote: Vote): void {
    this.hasJoinedOthers = true;
    this.decision = vote;
  }

  #ownVoteEquals(vote: ReceivedVote): boolean {
    const own = this.#proposal;
    const { isCounted } = this.#memory.candidacy;
    return isCounted && own !== undefined && isEqualVote({ ...own, state: 'looking', version: 2 }, vote);
  }

  /** A received vote is adopted if it is better, or equally recent while the current candidate is in backoff. */
  #prefers(from: number, vote: Vote, now: number): boolean {
    const { failed } = this.#memory;
    const own = this.#proposal;
    if (!this.#memory.candidacy.mayVoteFor(vote)) return false;
    if (!this.#isEligible(vote.leader) || failed.isInBackoff(vote.leader, now)) return false;
    const isGivenUp = own !== undefined && failed.isInBackoff(own.leader, now);
    // Ignore that a candidate has weight 0 if another voter backs it: that voter must know a proposed configuration in
    // which the candidate has weight.
    const weight = from !== vote.leader && this.#o.quorums().isVoter(vote.leader) ? (): number => 1 : this.#weight;
    return isBetter(vote, isGivenUp ? { ...own, leader: -1 } : own, weight);
  }

  #isEligible(leader: number): boolean {
    const { candidacy, failed } = this.#memory;
    if (leader === this.#o.sid) return candidacy.isCounted;
    return failed.allowsIndirectVotes || this.#participants.has(leader);
  }

  readonly #weight = (sid: number): number => this.#o.quorums().weight(sid);

  // Choosing and updating this server's vote.

  #startRound(): void {
    this.#received.clear();
    this.#participants.clear();
    this.#finalizeAt = Infinity;
    this.#proposal = this.#memory.candidacy.vote(this.round);
  }

  /** Lets this empty server vote if no voter has ever been in an ensemble, because then no data can be lost. */
  #tryNewEnsemble(now: number): void {
    const { candidacy, emptyVoters } = this.#memory;
    if (!candidacy.isUnknown || candidacy.hasPast) return;
    if (emptyVoters.missing(this.#o.quorums().voters, this.#o.sid).length > 0) return;
    this.#o.note('info', 'no voter has been in an ensemble before: starting a new ensemble');
    this.#o.newEnsemble?.();
    candidacy.startNewEnsemble();
    const own = candidacy.vote(this.round);
    if (own !== undefined && isBetter(own, this.#proposal, this.#weight)) this.#proposal = own;
    this.#broadcast();
    this.#check(now);
  }

  // Deciding the election.

  #check(now: number): void {
    if (this.decision !== undefined || this.#proposal === undefined) return;
    const vote: ReceivedVote = { ...this.#proposal, state: 'looking', version: 2 };
    const supporters = this.#received.supporters(vote, this.#memory.candidacy.isCounted);
    if (!this.#o.quorums().isQuorum(supporters)) this.#finalizeAt = Infinity;
    else if (this.#isUnanimous(vote, supporters)) this.decision = this.#proposal;
    else if (this.#finalizeAt === Infinity) {
      this.#finalizeAt = now + (this.#awaitsCandidate ? candidateTimeoutMs : this.#o.finalizeMs);
      // An Apache candidate reports LEADING only in reply to a vote.
      if (this.#awaitsCandidate) this.#resend.resetBackoff(now);
    }
  }

  /**
   * After a failed election, a voter waits until its candidate reports LEADING. In a partial partition it may count
   * votes that the candidate does not receive; following too early would fail, and put a good candidate in backoff.
   */
  get #awaitsCandidate(): boolean {
    const { elections, candidacy } = this.#memory;
    return elections > 1 && candidacy.isCounted && this.#participants.has(this.#proposal!.leader);
  }

  /**
   * The wait for a better vote (finalizeWait) is skipped if every voter agrees. After a leader is lost, disconnected
   * voters are ignored; at a cold start they may still connect. After a failed election the wait always applies, or a
   * server that finishes early would keep starting new rounds before the others finish.
   */
  #isUnanimous(vote: Vote, supporters: (sid: number) => boolean): boolean {
    const { elections, wasEstablished } = this.#memory;
    if (elections > 1) return false;
    const { sid, isConnected } = this.#o;
    const mayBeMissing = wasEstablished && (vote.leader === sid || supporters(vote.leader));
    return this.#o
      .quorums()
      .voters.every((voter) => voter === sid || supporters(voter) || (mayBeMissing && !isConnected(voter)));
  }

  /**
   * Breaks a deadlock in which no candidate has a quorum. This server abandons its candidate if its vote would elect a
   * rival, or when split-vote.ts picks it to yield. It starts a new round, since votes within a round may only improve.
   */
  #endSplit(now: number): void {
    const { failed, split } = this.#memory;
    const isTurn = split.attempt(now);
    const own = this.#proposal;
    if (this.#finalizeAt !== Infinity) return;
    const hindered = own && this.#hindered(now);
    const other = hindered ?? this.#indispensable(now);
    const givesUp = hindered !== undefined || (other === undefined && isTurn && own?.leader !== this.#o.sid);
    if (own !== undefined && givesUp) failed.notElected(own.leader, splitMs, now);
    else if (other === undefined) return;
    if (other !== undefined) failed.endBackoff(other, now);
    this.round = Math.min(this.round + 1, roundMax);
    this.#startRound();
    this.#broadcast();
  }

  /** A candidate that lacks only this server's vote, and whose history is at least as recent as this server's. */
  #hindered(now: number): number | undefined {
    const { candidacy, failed } = this.#memory;
    const own = candidacy.vote(this.round);
    const least = own && { ...own, leader: -1 };
    return this.#received.withinReach.find(
      (vote) =>
        isBetter(vote, least, this.#weight) && this.#isEligible(vote.leader) && !failed.isUnreachable(vote.leader, now),
    )?.leader;
  }

  /** Finds a candidate that is in backoff but needed for a quorum, votes for itself, and beats our current vote. */
  #indispensable(now: number): number | undefined {
    const { failed } = this.#memory;
    return this.#received.indispensable.find(
      (vote) => failed.mayEndBackoff(vote.leader, now) && isBetter(vote, this.#proposal, this.#weight),
    )?.leader;
  }

  /** After winning: the voters to notify. Supporters may wait for it; the others may not know of a joining voter. */
  get unawareVoters(): number[] {
    const { sid, quorums } = this.#o;
    if (this.decision?.leader !== sid) return [];
    const isRetry = this.#memory.elections > 1 || this.round !== this.#firstRound;
    return quorums().voters.filter((voter) => voter !== sid && (isRetry || this.#received.candidateOf(voter) !== sid));
  }

  // Outgoing notifications.

  #broadcast(): void {
    for (const sid of this.#o.quorums().voters) if (sid !== this.#o.sid) this.answer(sid);
  }

  /** Broadcasts a changed vote. A server that may not vote relies on its periodic queries instead. */
  #broadcastVote(): void {
    if (!this.#memory.candidacy.isUnknown) this.#broadcast();
  }

  answer(to: number): void {
    this.#o.send(to, { config: this.#o.quorums().committed.text, ...this.#ballot });
  }

  /** Rate-limits replies to a non-voter, which could otherwise ask in a tight loop. */
  mayAnswer(from: number, now: number): boolean {
    const last = this.#answered.get(from);
    if (last !== undefined && now - last < answerPauseMs) return false;
    if (this.#answered.size >= sendersMax) this.#answered.clear();
    this.#answered.set(from, now);
    return true;
  }

  get #ballot(): Ballot {
    const { candidacy } = this.#memory;
    if (this.#proposal === undefined || candidacy.isUnknown) return candidacy.question(this.round);
    return { state: 'looking', ...this.#proposal };
  }
}
