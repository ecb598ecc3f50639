// Fast leader election finds a candidate whose history is at least as recent as that of a quorum. Each server votes for
// itself, broadcasts the vote, and adopts any better one that it receives, until a quorum agrees. Votes of earlier
// rounds do not count. The result is only a hint: discovery verifies it, so a wrong one costs only time.
//
// poll.ts runs one election. Outside of elections, this class answers LOOKING servers with the vote for the current
// leader. Connections are in mesh.ts, and the fallback for partial partitions is in runoff.ts.

import { ballotNone, sameMembers, zxidNone } from '@corral/protocol';
import type { Ballot, ElectionState, Notification } from '@corral/protocol';
import { Candidacy } from './candidacy.ts';
import type { ElectionMemory } from './election-memory.ts';
import { FailedCandidates } from './liveness/failed-candidates.ts';
import type { ElectionOptions } from './options.ts';
import { Poll } from './poll.ts';
import { EditedConfigs } from './safety/edited-configs.ts';
import { EmptyVoters } from './safety/new-ensemble.ts';
import { ReceivedConfigs } from './safety/received-configs.ts';
import type { Proof } from './safety/received-configs.ts';
import { VoteValidator, roundMax } from './safety/vote-validation.ts';
import type { Vote } from './vote.ts';

export class Election {
  readonly edited: EditedConfigs;
  readonly #o: ElectionOptions;
  readonly #configs: ReceivedConfigs;
  readonly #memory: ElectionMemory;
  readonly #leader = new KnownLeader();
  /** Time of each member's last LOOKING notification, received while this server had a leader. */
  readonly #lookedAt = new Map<number, number>();
  #isLooking = false;
  #isDesignated = false;
  /** The current or most recent election. */
  #poll: Poll;

  constructor(options: ElectionOptions) {
    this.#o = options;
    this.edited = new EditedConfigs(options);
    const { sid, quorums } = options;
    const validator = new VoteValidator(quorums, (message) => options.note('warn', message));
    this.#memory = {
      candidacy: new Candidacy(options),
      emptyVoters: new EmptyVoters(quorums().committed.voters),
      failed: new FailedCandidates(),
      validator,
      edited: this.edited,
      wasEstablished: false,
      elections: 0,
    };
    this.#poll = new Poll(options, this.#memory, 0);
    const proof = (other: number): Proof => options.proof?.(other) ?? 'none';
    this.#configs = new ReceivedConfigs(sid, proof, (from, reason) => {
      validator.noteOnce(from, `server ${from} sent a configuration that cannot be read: ${reason}`);
    });
  }

  get isLooking(): boolean {
    return this.#isLooking;
  }

  /** Number of the last round this server took part in. */
  get round(): number {
    return this.#poll.round;
  }

  /** True if the current leader already had followers when this server found it. */
  get hasJoinedOthers(): boolean {
    return this.#poll.hasJoinedOthers;
  }

  /** Time of the election's next timeout, when `tick` must be called. */
  get deadline(): number {
    return this.#isLooking ? this.#poll.deadline : Infinity;
  }

  /** Time of a member's last LOOKING notification, received while this server had a leader. */
  lookedAt(sid: number): number {
    return this.#lookedAt.get(sid) ?? -Infinity;
  }

  isConnected(sid: number): boolean {
    return this.#o.isConnected(sid);
  }

  // Role changes and timers.

  /** Starts an election. */
  look(now: number): void {
    this.#isLooking = true;
    this.#memory.elections++;
    this.#memory.validator.clear();
    this.#leader.lost();
    this.#configs.clear();
    this.#poll = new Poll(this.#o, this.#memory, Math.min(this.round + 1, roundMax));
    this.#o.roleChanged?.();
    this.#poll.begin(now);
    this.#conclude();
  }

  /** Reports the winner, once the election has one. */
  #conclude(): void {
    const { decision } = this.#poll;
    if (decision === undefined) return;
    const { leader, zxid, round, peerEpoch } = decision;
    const vote = { leader, zxid, round, peerEpoch };
    this.#isLooking = false;
    const state = leader === this.#o.sid ? 'leading' : this.#memory.candidacy.isCounted ? 'following' : 'observing';
    this.#leader.found(state, vote);
    for (const voter of this.#poll.unawareVoters) this.#answer(voter);
    this.#o.decided(vote);
  }

  /** Ends the current election with the winner of a runoff. */
  decide(winner: Omit<Vote, 'round'>): void {
    if (!this.#isLooking) return;
    this.#poll.decision = { ...winner, round: this.round };
    this.#conclude();
  }

  /** A view of this server's eligibility that can be renewed without affecting the current election. */
  newCandidacy(): Candidacy {
    return new Candidacy(this.#o);
  }

  /** The leader of this server's current role. */
  get leader(): number | undefined {
    return this.#leader.ballot?.leader;
  }

  /** True if the current leader was named by a handover or reconfiguration. */
  get isDesignated(): boolean {
    return this.#isDesignated;
  }

  /** Records the role entered, under the elected leader or one designated by a handover or reconfiguration. */
  settled(state: 'leading' | 'following' | 'observing', leader: number): void {
    this.#isLooking = false;
    this.#isDesignated = this.#leader.voteFor(leader) === undefined;
    this.#leader.found(state, this.#leader.voteFor(leader) ?? this.#designated(leader));
    this.#o.roleChanged?.();
  }

  #designated(leader: number): Vote {
    return { leader, zxid: this.#o.ownVote()?.zxid ?? zxidNone, round: ballotNone, peerEpoch: ballotNone };
  }

  /** Called once a quorum follows the leader in `epoch`. */
  established(epoch: number): void {
    const askers = this.#leader.established(epoch);
    if (askers === undefined) return;
    this.#memory.wasEstablished = true;
    this.#memory.elections = 0;
    this.#memory.failed.clear();
    this.edited.established();
    this.#o.roleChanged?.();
    for (const sid of askers) this.#answer(sid);
  }

  /** Stops advertising the leader, between the end of a role and the next election. */
  left(): void {
    this.#leader.lost();
    this.#o.roleChanged?.();
  }

  /** Penalizes an elected server that was unreachable, or was reached but never established an epoch. */
  didNotLead(sid: number, wasReached: boolean): void {
    this.#memory.failed.add(sid, wasReached);
  }

  /** Sends the current vote to a newly connected voter. */
  connected(sid: number, now: number): void {
    this.#memory.emptyVoters.connected(sid);
    if (!this.#o.quorums().isVoter(sid)) return;
    if (this.#isLooking) this.#poll.connected(sid, now);
    else this.#answer(sid);
  }

  tick(now: number): void {
    if (!this.#isLooking) return;
    this.#poll.tick(now);
    this.#conclude();
  }

  // Incoming notifications.

  /** `from` is the id from the connection's handshake. The notification is untrusted. */
  receive(from: number, notification: Notification, now: number): void {
    if (from === this.#o.sid) return;
    if (this.#isLooking && this.#takeConfig(from, notification, now)) return;
    if (!this.#isLooking && notification.state === 'looking' && this.#o.quorums().knows(from))
      this.#lookedAt.set(from, now);
    if (!this.#o.quorums().isVoter(from)) return this.#receiveFromNonVoter(from, now);
    this.#memory.emptyVoters.received(from, notification);
    this.edited.received(from, notification);
    if (this.#isLooking) {
      this.#poll.receive(from, notification, now);
      return this.#conclude();
    }
    if (notification.state !== 'looking') return;
    this.#leader.asked(from);
    this.#answer(from);
  }

  /** Adopts a newer configuration from a notification. Returns true if that restarted the election. */
  #takeConfig(from: number, { config: text }: Notification, now: number): boolean {
    const before = this.#o.quorums().committed;
    const config = this.#configs.newer(from, text, this.#o.quorums());
    if (config === undefined || !this.#o.newerConfig(config)) return false;
    const { committed } = this.#o.quorums();
    if (committed.version <= before.version || sameMembers(committed.config, before.config)) return false;
    this.look(now);
    return true;
  }

  #receiveFromNonVoter(from: number, now: number): void {
    const isMember = this.#memory.validator.isMember(from);
    if (this.#isLooking && !this.#poll.mayAnswer(from, now)) return;
    if (isMember) this.#leader.asked(from);
    this.#answer(from);
  }

  #answer(to: number): void {
    if (this.#isLooking) return this.#poll.answer(to);
    const { ballot } = this.#leader;
    if (ballot !== undefined) this.#o.send(to, { ...ballot, config: this.#o.quorums().committed.text });
  }
}

/** The current leader, as this server reports it to LOOKING servers. */
class KnownLeader {
  #found: { readonly state: ElectionState; readonly vote: Vote; readonly isEstablished: boolean } | undefined;
  /** Members to notify again once the leader is established. */
  readonly #askers = new Set<number>();

  /** This server's state and its vote for the current leader; undefined without a leader. */
  get ballot(): Ballot | undefined {
    return this.#found && { state: this.#found.state, ...this.#found.vote };
  }

  /** The winning vote of the election, if it elected `leader`. */
  voteFor(leader: number): Vote | undefined {
    const vote = this.#found?.vote;
    return vote?.leader === leader ? vote : undefined;
  }

  found(state: ElectionState, vote: Vote): void {
    this.#found = { state, vote, isEstablished: false };
  }

  lost(): void {
    this.#found = undefined;
  }

  asked(from: number): void {
    if (this.#found?.isEstablished !== true) this.#askers.add(from);
  }

  /** Marks the leader as established. Returns the members to notify, ascending, or undefined without a leader. */
  established(epoch: number): number[] | undefined {
    if (this.#found === undefined) return undefined;
    const { state, vote } = this.#found;
    this.#found = { state, vote: { ...vote, peerEpoch: epoch }, isEstablished: true };
    const askers = [...this.#askers].sort((a, b) => a - b);
    this.#askers.clear();
    return askers;
  }
}
