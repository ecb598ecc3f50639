// One election, from this server's first vote to a decision. It takes as many rounds as it needs, and within a round a vote
// only ever gets better.

import { zxidNone } from '@corral/protocol';
import type { Ballot, Notification } from '@corral/protocol';
import type { Candidacy } from './candidacy.ts';
import type { FailedCandidates } from './failed-candidates.ts';
import type { EmptyVoters } from './new-ensemble.ts';
import type { ElectionOptions } from './options.ts';
import { roundMax, sendersMax } from './vote-validation.ts';
import type { Scrutiny } from './vote-validation.ts';
import { splitMs } from './split-vote.ts';
import type { SplitVote } from './split-vote.ts';
import { VoteTally } from './vote-tally.ts';
import { isBetter, isEqualVote } from './vote.ts';
import type { HeardVote, Vote } from './vote.ts';

/** A server without a vote is answered no more often than this. */
const answerPauseMs = 20;

/** State that earlier elections leave to the next one. */
export interface ElectionMemory {
  readonly candidacy: Candidacy;
  readonly emptyVoters: EmptyVoters;
  readonly failed: FailedCandidates;
  readonly scrutiny: Scrutiny;
  readonly split: SplitVote;
  /** Whether this server was in a working ensemble before: then its connections are there already. */
  wasEstablished: boolean;
  /** Elections since then, with this one. */
  elections: number;
}

export class Poll {
  /** The logical clock: number of the round. In memory only; the others pull it up. */
  round: number;
  /** The vote that was decided; nothing more is done then. */
  decision: Vote | undefined;
  /** The leader had followers already when this server found it. */
  hasJoinedOthers = false;
  readonly #o: ElectionOptions;
  readonly #memory: ElectionMemory;
  #proposal: Vote | undefined;
  /** Votes of this round. */
  readonly #received: VoteTally;
  /** Votes of servers that have a leader, whatever the round. */
  readonly #outOfElection: VoteTally;
  /** Servers that have taken part in this round and are connected to this one. */
  readonly #heard = new Set<number>();
  /** Servers that claimed to lead while this one saw no quorum for them. One that looks again has led in vain. */
  readonly #heardLeading = new Set<number>();
  /** Servers that were connected to this one at some time; the first contact is a reason to ask everybody soon. */
  readonly #met = new Set<number>();
  readonly #answered = new Map<number, number>();
  #waitMs: number;
  #silenceAt = Infinity;
  #finalizeAt = Infinity;

  constructor(options: ElectionOptions, memory: ElectionMemory, round: number) {
    this.#o = options;
    this.#memory = memory;
    this.round = round;
    this.#waitMs = options.minMs;
    this.#received = new VoteTally(options.sid, options.quorums);
    this.#outOfElection = new VoteTally(options.sid, options.quorums);
  }

  begin(now: number): void {
    this.#silenceAt = now + this.#waitMs;
    this.#memory.candidacy.renew();
    this.#startRound();
    this.#broadcast();
    this.#tryNewEnsemble(now);
    this.#check(now);
  }

  /** When the next tick is wanted. */
  get deadline(): number {
    return Math.min(this.#silenceAt, this.#finalizeAt, this.#memory.split.at);
  }

  tick(now: number): void {
    if (now >= this.#finalizeAt) return void (this.decision = this.#proposal!);
    if (now >= this.#memory.split.at) this.#endSplit(now);
    if (now < this.#silenceAt) return;
    this.#waitMs = Math.min(this.#waitMs * 2, this.#o.maxMs);
    this.#silenceAt = now + this.#waitMs;
    this.#broadcast();
  }

  // Messages of the others.

  /** A voter is connected. */
  connected(sid: number, now: number): void {
    this.answer(sid);
    if (this.#met.has(sid)) return;
    this.#met.add(sid);
    this.#waitMs = this.#o.minMs;
    this.#silenceAt = Math.min(this.#silenceAt, now + this.#waitMs);
  }

  /** A voter has sent a notification. */
  receive(from: number, notification: Notification, now: number): void {
    this.#silenceAt = now + this.#waitMs;
    if (notification.state === 'looking') this.#hearLooking(from, notification, now);
    else if (notification.state !== 'observing') this.#hearSettled(from, notification, now);
  }

  #hearLooking(from: number, notification: Notification, now: number): void {
    const { candidacy, failed, scrutiny, split } = this.#memory;
    if (notification.zxid === zxidNone) {
      if (candidacy.isCounted && notification.round <= this.round) this.answer(from);
      return this.#tryNewEnsemble(now);
    }
    const vote = scrutiny.voteIn(from, notification);
    if (vote === undefined || !scrutiny.isPlausible(from, vote.round, this.round)) return;
    // Others do not hear the round of whoever names nobody, so they would never come to it: it comes to them.
    if (vote.round < this.round && this.#proposal !== undefined) {
      if (candidacy.isCounted) this.answer(from);
      return;
    }
    const isNewRound = vote.round !== this.round;
    if (isNewRound) {
      if (this.#heardLeading.delete(from)) failed.unused(from, 0, now);
      this.round = vote.round;
      this.#startRound();
    }
    this.#heard.add(from);
    if (candidacy.isCounted) split.heard(from, now);
    this.#received.add(from, vote);
    // A server without a vote never ends a split, so it goes by the voters: their candidate may need it as a voter to come.
    if (!candidacy.isCounted && this.#received.hasQuorum(vote)) failed.forgive(vote.leader, now);
    if (this.#prefers(from, vote, now)) {
      const { leader, zxid, round, peerEpoch } = vote;
      this.#proposal = { leader, zxid, round, peerEpoch };
      this.#finalizeAt = Infinity;
      this.#broadcastVote();
    } else if (isNewRound) this.#broadcastVote();
    else if (candidacy.isCounted && this.#proposal !== undefined && isBetter(this.#proposal, vote, this.#weight)) {
      // It may have been elsewhere when this server's vote was sent to all.
      this.answer(from);
    }
    this.#tryNewEnsemble(now);
    this.#check(now);
  }

  #hearSettled(from: number, notification: Notification, now: number): void {
    const { candidacy, scrutiny } = this.#memory;
    const vote = scrutiny.voteIn(from, notification);
    if (vote === undefined) return;
    if (vote.state === 'leading' && vote.leader === from && !this.#heardLeading.has(from)) {
      this.#heardLeading.add(from);
      // Its followers tell this only to who asks, and it may need this server as well.
      this.#waitMs = this.#o.minMs;
      this.#silenceAt = now + this.#waitMs;
    }
    const mayLead = candidacy.isCounted && vote.round === this.round;
    if (vote.round === this.round) {
      this.#received.add(from, vote);
      if (this.#received.isLed(vote, this.#ownVoteEquals(vote), mayLead)) return this.#join(vote);
    }
    this.#outOfElection.add(from, vote);
    if (!this.#outOfElection.isLed(vote, false, mayLead)) return;
    if (vote.round >= 0 && scrutiny.isPlausible(from, vote.round, this.round)) this.round = vote.round;
    this.#join(vote);
  }

  #join(vote: Vote): void {
    this.hasJoinedOthers = true;
    this.decision = vote;
  }

  #ownVoteEquals(vote: HeardVote): boolean {
    const own = this.#proposal;
    const { isCounted } = this.#memory.candidacy;
    return isCounted && own !== undefined && isEqualVote({ ...own, state: 'looking', version: 2 }, vote);
  }

  /** Whether this vote is taken over: a better one, or another when this server gave itself up. */
  #prefers(from: number, vote: Vote, now: number): boolean {
    const { failed } = this.#memory;
    const own = this.#proposal;
    if (!this.#isHeard(vote.leader) || failed.isPassedOver(vote.leader, now)) return false;
    const isGivenUp = own !== undefined && failed.isPassedOver(own.leader, now);
    // A voter that backs a candidate without weight knows a proposed configuration in which it has some.
    const weight = from !== vote.leader && this.#o.quorums().isVoter(vote.leader) ? (): number => 1 : this.#weight;
    return isBetter(vote, isGivenUp ? { ...own, leader: -1 } : own, weight);
  }

  #isHeard(leader: number): boolean {
    const { candidacy, failed } = this.#memory;
    if (leader === this.#o.sid) return candidacy.isCounted;
    return failed.hearsayElects || this.#heard.has(leader);
  }

  readonly #weight = (sid: number): number => this.#o.quorums().weight(sid);

  // The own vote.

  #startRound(): void {
    this.#received.clear();
    this.#heard.clear();
    this.#finalizeAt = Infinity;
    this.#proposal = this.#memory.candidacy.vote(this.round);
  }

  get #missingVoters(): number[] {
    return this.#memory.emptyVoters.missing(this.#o.quorums().voters, this.#o.sid);
  }

  /** When no voter has been in an ensemble, nothing can be lost: this server votes. */
  #tryNewEnsemble(now: number): void {
    const { candidacy } = this.#memory;
    if (!candidacy.isUnknown || candidacy.hasPast || this.#missingVoters.length > 0) return;
    this.#o.note('info', 'no voter has been in an ensemble before: this is a new one');
    this.#o.newEnsemble?.();
    candidacy.beginAnew();
    const own = candidacy.vote(this.round)!;
    if (isBetter(own, this.#proposal, this.#weight)) this.#proposal = own;
    this.#broadcast();
    this.#check(now);
  }

  // The decision.

  #check(now: number): void {
    if (this.decision !== undefined || this.#proposal === undefined) return;
    const vote: HeardVote = { ...this.#proposal, state: 'looking', version: 2 };
    const supporters = this.#received.supporters(vote, this.#memory.candidacy.isCounted);
    if (!this.#o.quorums().isQuorum(supporters)) this.#finalizeAt = Infinity;
    else if (this.#isUnanimous(vote, supporters)) this.decision = this.#proposal;
    else this.#finalizeAt = Math.min(this.#finalizeAt, now + this.#o.finalizeMs);
  }

  /**
   * Whether no better vote is to be expected: every voter has this one. When a leader is lost, whoever is not connected
   * is not waited for; at a cold start the connections are yet to come. After an election that came to nothing everybody
   * waits: a server that decides early and in vain would start round after round before the others have decided.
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
   * The vote is split: this server gives up its candidate, which may be itself, when that alone hinders another or when it
   * is its turn. In a new round, because within one a vote only ever gets better.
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
    if (other !== undefined) failed.forgive(other, now);
    this.round = Math.min(this.round + 1, roundMax);
    this.#startRound();
    this.#broadcast();
  }

  /** A candidate that this server's vote alone is missing to, and whose history is no shorter than the one here. */
  #hindered(now: number): number | undefined {
    const { candidacy, failed } = this.#memory;
    const own = candidacy.vote(this.round);
    const least = own && { ...own, leader: -1 };
    return this.#received.withinReach.find(
      (vote) =>
        isBetter(vote, least, this.#weight) && this.#isHeard(vote.leader) && !failed.isOutOfReach(vote.leader, now),
    )?.leader;
  }

  /** A better candidate that is passed over in vain: it votes for itself, and there is no quorum without it. */
  #indispensable(now: number): number | undefined {
    const { failed } = this.#memory;
    return this.#received.indispensable.find(
      (vote) => failed.isForgivable(vote.leader, now) && isBetter(vote, this.#proposal, this.#weight),
    )?.leader;
  }

  /** Voters to come, of which others have not heard, may not know that there is a leader; and it may need them. */
  get unawareVoters(): number[] {
    const { sid } = this.#o;
    if (this.decision?.leader !== sid) return [];
    return this.#o.quorums().voters.filter((voter) => voter !== sid && this.#received.candidateOf(voter) !== sid);
  }

  // Telling the others.

  #broadcast(): void {
    for (const sid of this.#o.quorums().voters) if (sid !== this.#o.sid) this.answer(sid);
  }

  /** The vote has changed. A server whose vote does not count does not send it: its repeated questions are enough. */
  #broadcastVote(): void {
    if (!this.#memory.candidacy.isUnknown) this.#broadcast();
  }

  answer(to: number): void {
    this.#o.send(to, { config: this.#o.quorums().committed.text, ...this.#ballot });
  }

  /** Whether a server without a vote is answered now: it may ask without end. */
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
