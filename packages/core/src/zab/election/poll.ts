// One election, like ZooKeeper's FastLeaderElection.lookForLeader. It is in one of three states:
//
// - Voting. Each *round* begins with this server's vote for itself. Its *proposal* then changes only to a better vote
//   (`isBetter` in vote.ts), and each change is broadcast. A vote of a later round starts that round here too. If A, B
//   and C have the same history, A first proposes itself, then B on hearing from B, and C on hearing from C.
//
// - Finalizing. A quorum shares the proposal, and the server waits briefly for a better vote (finalize-wait.ts). Such a
//   vote, a new round or the loss of the quorum leads back to voting. Above, A and B may agree on B before C is heard.
//
// - Decided. `decision` is set, and election.ts passes nothing more to this poll. Both other states also lead straight
//   here if the ensemble turns out to have a leader. The server then joins that, even if its own vote is better.
//
// Not every server is counted (candidacy.ts). An observer, or a voter that *abstains* because it may have lost data,
// has no vote for itself, and only asks who leads. Without a proposal, it is bound to no round.
//
// Notifications are untrusted, so a wrong one is ignored. election.ts passes on only those of other voters.

import { zxidNone } from '@corral/protocol';
import type { Ballot, Notification } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { ElectionMemory } from './election-memory.ts';
import { FinalizeWait } from './finalize-wait.ts';
import { exclusionMs } from './liveness/failed-candidates.ts';
import type { ElectionOptions } from './options.ts';
import { roundMax, sendersMax } from './safety/vote-validation.ts';
import { VoteTally } from './vote-tally.ts';
import { isBetter, isEqualVote } from './vote.ts';
import type { ReceivedVote, Vote } from './vote.ts';

/** Minimum interval between replies to a non-voter. */
const answerPauseMs = 20;

/** This server's proposal as its peers receive it, in the current format of notifications. */
const asReceived = (proposal: Vote): ReceivedVote => ({ ...proposal, state: 'looking', version: 2 });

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
  /** The best vote of this round. Undefined while this server cannot lead, and has received none that it may adopt. */
  #proposal: Vote | undefined;
  /** Votes of this round. */
  readonly #received: VoteTally;
  /** Votes of servers that have a leader, whatever the round. */
  readonly #outOfElection: VoteTally;
  /** Servers that have reported LEADING, without a quorum that this server could see. */
  readonly #claimedLeaders = new Set<number>();
  /** Time of the last reply to each non-voter. */
  readonly #answered = new Map<number, number>();
  readonly #resend: ResendTimer;
  readonly #wait: FinalizeWait;
  /** Time at which failed candidates get votes again; Infinity until one is refused a vote. */
  #readmitAt = Infinity;

  constructor(options: ElectionOptions, memory: ElectionMemory, round: number) {
    this.#o = options;
    this.#memory = memory;
    this.round = this.#firstRound = round;
    this.#resend = new ResendTimer(options);
    this.#wait = new FinalizeWait(options, memory);
    this.#received = new VoteTally(options.sid, options.quorums);
    this.#outOfElection = new VoteTally(options.sid, options.quorums);
  }

  begin(now: number): void {
    this.#resend.restart(now);
    this.#memory.candidacy.renew();
    this.#startRound();
    this.#broadcast();
    this.#tryNewEnsemble(now);
    this.#checkQuorum(now); // an only voter needs no reply
  }

  /** Time of the election's next timeout, when `tick` must be called. */
  get deadline(): number {
    return Math.min(this.#resend.at, this.#wait.until, this.#readmitAt);
  }

  tick(now: number): void {
    if (now >= this.#wait.until) return this.#finalize(now);
    if (now >= this.#readmitAt) this.#readmit(now);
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

  // The sender is LOOKING too.

  #receiveLooking(from: number, notification: Notification, now: number): void {
    const { candidacy, validator } = this.#memory;

    // The sender abstains, so there is nothing to count. But it may be the last voter to report that it is empty.
    if (notification.zxid === zxidNone) {
      if (candidacy.isCounted && notification.round <= this.round) this.answer(from);
      return this.#tryNewEnsemble(now);
    }

    const vote = validator.voteIn(from, notification);
    if (vote === undefined || !validator.isPlausible(from, vote.round, this.round)) return;

    // The sender is in an earlier round, and the answer brings it to this one. A server without a proposal cannot do
    // that, because its peers ignore the round of a mere question. So it goes back to the sender's round instead.
    if (vote.round < this.round && this.#proposal !== undefined) {
      if (candidacy.isCounted) this.answer(from);
      return;
    }

    this.#countVote(from, vote, now);
    this.#tryNewEnsemble(now);
    this.#checkQuorum(now);
  }

  /** Enters the vote's round, and adopts the vote if it is better than the proposal. */
  #countVote(from: number, vote: ReceivedVote, now: number): void {
    const { candidacy, failed } = this.#memory;
    const isNewRound = vote.round !== this.round;
    if (isNewRound) {
      // The sender was LEADING, and is LOOKING again: it was reachable, but has failed to lead.
      if (this.#claimedLeaders.delete(from)) failed.add(from, true);
      this.round = vote.round;
      this.#startRound();
    }
    this.#received.add(from, vote);

    // A failed candidate gets no vote for a while, so that another can win. A server that is not counted cannot help
    // another to win, so it accepts the quorum's choice. The candidate may even need it, as a joining voter.
    if (!candidacy.isCounted && this.#received.hasQuorum(vote)) failed.delete(vote.leader);
    if (failed.excludes(vote.leader)) this.#readmitAt = Math.min(this.#readmitAt, now + exclusionMs);

    if (this.#prefers(from, vote)) {
      const { leader, zxid, round, peerEpoch } = vote;
      this.#proposal = { leader, zxid, round, peerEpoch };
      this.#wait.cancel();
      this.#broadcastVote();
    } else if (isNewRound) {
      this.#broadcastVote();
    } else if (candidacy.isCounted && this.#proposal !== undefined && isBetter(this.#proposal, vote, this.#weight)) {
      // The sender may have missed the broadcast of this server's better vote.
      this.answer(from);
    }
  }

  #prefers(from: number, vote: Vote): boolean {
    const { candidacy, failed } = this.#memory;
    if (!candidacy.mayVoteFor(vote)) return false;

    // A peer may still vote for this server with a history that it has lost since.
    const isExcluded = vote.leader === this.#o.sid ? !candidacy.isCounted : failed.excludes(vote.leader);
    if (isExcluded) return false;

    // A candidate of weight 0 never wins. But no voter backs another of weight 0, so one that seems to must know a
    // proposed configuration in which the candidate has weight.
    const isBackedByOther = from !== vote.leader && this.#o.quorums().isVoter(vote.leader);
    return isBetter(vote, this.#proposal, isBackedByOther ? (): number => 1 : this.#weight);
  }

  readonly #weight = (sid: number): number => this.#o.quorums().weight(sid);

  // The sender is FOLLOWING or LEADING. This server joins a leader that says so itself, and that a quorum names.

  #receiveSettled(from: number, notification: Notification, now: number): void {
    const { candidacy, validator } = this.#memory;
    const vote = validator.voteIn(from, notification);
    if (vote === undefined) return;

    // Followers name their leader only when asked, and the leader may need this server for a quorum. So ask again soon.
    if (vote.state === 'leading' && vote.leader === from && !this.#claimedLeaders.has(from)) {
      this.#claimedLeaders.add(from);
      this.#resend.resetBackoff(now);
    }

    // The sender has finished this round first, so its vote counts with those of the servers that are still LOOKING.
    // Only in this round may the winner be this server: followers from another round chose it before it left that role.
    const isThisRound = vote.round === this.round;
    const mayLead = candidacy.isCounted && isThisRound;
    if (isThisRound) {
      this.#received.add(from, vote);
      if (this.#received.isLed(vote, this.#ownVoteEquals(vote), mayLead)) return this.#join(vote);
    }

    // Otherwise the leader needs a quorum of servers that have settled, in whichever round, and without this one.
    this.#outOfElection.add(from, vote);
    const hasLeader = this.#outOfElection.isLed(vote, false, mayLead) || this.#leadsOtherVoters(vote);
    if (!hasLeader) return this.#checkQuorum(now);

    // Take over the round, so that the next election begins in step. A leader named by a handover has the round -1.
    if (vote.round >= 0 && validator.isPlausible(from, vote.round, this.round)) this.round = vote.round;
    this.#join(vote);
  }

  /**
   * True if the vote's leader has other voters in its zoo.cfg, and a quorum of those. When three servers grow to six, a
   * new one lists all six. The leader still lists three, and is established with two, which is no quorum of six.
   *
   * That quorum must not include this server, which may have helped to depose the leader and then lost its disk. The
   * quorum of a later leader contains one of the other supporters, which would not name this leader any more.
   */
  #leadsOtherVoters(vote: ReceivedVote): boolean {
    const isOutdated = vote.peerEpoch < (this.#o.ownVote()?.peerEpoch ?? 0);
    if (isOutdated || !this.#outOfElection.isLeading(vote.leader)) return false;
    return this.#memory.edited.hasOwnQuorum(vote.leader, this.#outOfElection.supporters(vote, false));
  }

  #ownVoteEquals(vote: ReceivedVote): boolean {
    const own = this.#proposal;
    return this.#memory.candidacy.isCounted && own !== undefined && isEqualVote(asReceived(own), vote);
  }

  #join(vote: Vote): void {
    this.hasJoinedOthers = true;
    this.decision = vote;
  }

  // This server's own vote.

  #startRound(): void {
    this.#received.clear();
    this.#wait.cancel();
    this.#proposal = this.#memory.candidacy.vote(this.round);
  }

  /** No other candidate has won in time, so the failed ones may again. A new round makes every peer repeat its vote. */
  #readmit(now: number): void {
    this.#readmitAt = Infinity;
    this.#memory.failed.clear();
    this.round = Math.min(this.round + 1, roundMax);
    this.#startRound();
    this.#broadcast();
    this.#checkQuorum(now);
  }

  /**
   * An empty server abstains, because it may have been wiped. If no voter has ever been in an ensemble, there was
   * nothing to lose (safety/new-ensemble.ts). The server then gets its vote, and joins the current round with it.
   */
  #tryNewEnsemble(now: number): void {
    const { candidacy, emptyVoters } = this.#memory;
    if (!candidacy.abstains || candidacy.hasPast) return;
    if (emptyVoters.missing(this.#o.quorums().voters, this.#o.sid).length > 0) return;

    this.#o.note('info', 'no voter has been in an ensemble before: starting a new ensemble');
    this.#o.newEnsemble?.();
    candidacy.renew();
    const own = candidacy.vote(this.round);
    if (own !== undefined && isBetter(own, this.#proposal, this.#weight)) this.#proposal = own;
    this.#broadcast();
    this.#checkQuorum(now);
  }

  // Deciding the election.

  /** Moves between voting and finalizing, or decides at once. Call after each change of the proposal or the tally. */
  #checkQuorum(now: number): void {
    if (this.decision !== undefined || this.#proposal === undefined) return;

    const vote = asReceived(this.#proposal);
    const supporters = this.#received.supporters(vote, this.#memory.candidacy.isCounted);
    if (!this.#o.quorums().isQuorum(supporters)) this.#wait.cancel();
    else if (this.#wait.isNeedless(vote, supporters)) this.decision = this.#proposal;
    else this.#wait.start(now);
  }

  #finalize(now: number): void {
    // The wait starts only with a proposal. Only `#startRound` can remove that, and it cancels the wait.
    invariant(this.#proposal !== undefined, 'an election is finalized only with a proposal');

    if (this.#wait.expire(now) === 'over') this.decision = this.#proposal;
    else this.#broadcast(); // asks the rival whether it still has its leader
  }

  /**
   * The voters to tell at once that this server has won. That only saves time, since each would ask again.
   *
   * A voter that has not supported it is always told: it sees no quorum if that includes a joining voter that it does
   * not know. Supporters usually decide by themselves. But after a failed election they sit out the whole finalizeWait,
   * and after a change of round they may lack a vote, so then they are told too.
   */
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

  /** Broadcasts a changed vote. The question of a server that abstains has not changed, and the timer repeats it. */
  #broadcastVote(): void {
    if (!this.#memory.candidacy.abstains) this.#broadcast();
  }

  /** Sends the proposal, or the question of a server that has no vote to cast. */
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
    if (this.#proposal === undefined || candidacy.abstains) return candidacy.question(this.round);
    return { state: 'looking', ...this.#proposal };
  }
}

type Limits = Pick<ElectionOptions, 'minMs' | 'maxMs'>;

/** When a LOOKING server sends its vote again: after a period without notifications, with exponential backoff. */
class ResendTimer {
  /** Time of the next resend. */
  at = Infinity;
  readonly #limits: Limits;
  readonly #connected = new Set<number>();
  #waitMs: number;

  constructor(limits: Limits) {
    this.#limits = limits;
    this.#waitMs = limits.minMs;
  }

  restart(now: number): void {
    this.at = now + this.#waitMs;
  }

  backOff(now: number): void {
    this.#waitMs = Math.min(this.#waitMs * 2, this.#limits.maxMs);
    this.restart(now);
  }

  resetBackoff(now: number): void {
    this.#waitMs = this.#limits.minMs;
    this.at = Math.min(this.at, now + this.#waitMs);
  }

  /** Only the first connection of each voter in an election resets the backoff. */
  connected(sid: number, now: number): void {
    if (!this.#connected.has(sid)) this.resetBackoff(now);
    this.#connected.add(sid);
  }
}
