// Fast leader election: how servers that have no leader agree on a candidate whose history is at least as long as that of
// a quorum. Every server first votes for itself, tells all voters, and takes over any better vote that it hears; when a
// quorum has cast the vote it holds, the election is decided. A round numbers the elections, so that votes of an earlier
// one do not count. The outcome is only a hint: discovery makes sure of it, so a wrong one costs time and nothing else.
//
// Each election is a poll (poll.ts). In every other state this machine answers those that are looking with the vote of the
// established leader. It knows neither connections (mesh.ts) nor what a role does.

import { ballotNone, sameMembers, zxidNone } from '@corral/protocol';
import type { Notification } from '@corral/protocol';
import { Candidacy } from './candidacy.ts';
import { FailedCandidates } from './failed-candidates.ts';
import { HeardConfigs } from './received-configs.ts';
import type { Proof } from './received-configs.ts';
import { KnownLeader } from './known-leader.ts';
import { EmptyVoters } from './new-ensemble.ts';
import type { ElectionOptions } from './options.ts';
import { Poll } from './poll.ts';
import type { ElectionMemory } from './poll.ts';
import { Scrutiny, roundMax } from './vote-validation.ts';
import { SplitVote } from './split-vote.ts';
import type { Vote } from './vote.ts';

export class Election {
  readonly #o: ElectionOptions;
  readonly #configs: HeardConfigs;
  readonly #memory: ElectionMemory;
  readonly #leader = new KnownLeader();
  /** When members asked, by server. */
  readonly #lookedAt = new Map<number, number>();
  #isLooking = false;
  /** The election under way, or the last one. */
  #poll: Poll;

  constructor(options: ElectionOptions) {
    this.#o = options;
    const { sid, quorums } = options;
    const scrutiny = new Scrutiny(quorums, (message) => options.note('warn', message));
    this.#memory = {
      candidacy: new Candidacy(options),
      emptyVoters: new EmptyVoters(quorums().committed.voters),
      failed: new FailedCandidates(),
      scrutiny,
      split: new SplitVote(sid, quorums),
      wasEstablished: false,
      elections: 0,
    };
    this.#poll = new Poll(options, this.#memory, 0);
    const proof = (other: number): Proof => options.proof?.(other) ?? 'none';
    this.#configs = new HeardConfigs(sid, proof, (from, reason) => {
      scrutiny.noteOnce(from, `server ${from} sent a configuration that cannot be read: ${reason}`);
    });
  }

  get isLooking(): boolean {
    return this.#isLooking;
  }

  /** Number of the last round this server took part in. */
  get round(): number {
    return this.#poll.round;
  }

  /** The present leader had followers already when this server found it. */
  get hasJoinedOthers(): boolean {
    return this.#poll.hasJoinedOthers;
  }

  /** When the next tick is wanted. */
  get deadline(): number {
    return this.#isLooking ? this.#poll.deadline : Infinity;
  }

  /** When a member was last heard to look for a leader while this server had one. */
  lookedAt(sid: number): number {
    return this.#lookedAt.get(sid) ?? -Infinity;
  }

  // Calls by the owner.

  /** Starts an election. */
  look(now: number): void {
    this.#isLooking = true;
    this.#memory.elections++;
    this.#memory.scrutiny.clear();
    this.#leader.lost();
    this.#configs.clear();
    this.#poll = new Poll(this.#o, this.#memory, Math.min(this.round + 1, roundMax));
    this.#poll.begin(now);
    this.#conclude();
  }

  /** Enters the role that follows from the election, if it is decided. */
  #conclude(): void {
    const { decision } = this.#poll;
    if (decision === undefined) return;
    const { leader, zxid, round, peerEpoch } = decision;
    const vote = { leader, zxid, round, peerEpoch };
    this.#stopLooking();
    const state = leader === this.#o.sid ? 'leading' : this.#memory.candidacy.isCounted ? 'following' : 'observing';
    this.#leader.found(state, vote);
    for (const voter of this.#poll.unawareVoters) this.#answer(voter);
    this.#o.decided(vote);
  }

  #stopLooking(): void {
    this.#isLooking = false;
    this.#memory.split.clear();
  }

  /** This server has entered a role, by the vote that was decided or, with another leader, by a reconfiguration. */
  settled(state: 'leading' | 'following' | 'observing', leader: number): void {
    this.#stopLooking();
    this.#leader.found(state, this.#leader.voteFor(leader) ?? this.#designated(leader));
  }

  #designated(leader: number): Vote {
    return { leader, zxid: this.#o.ownVote()?.zxid ?? zxidNone, round: ballotNone, peerEpoch: ballotNone };
  }

  /** A quorum follows the leader, in this epoch. */
  established(epoch: number): void {
    const askers = this.#leader.established(epoch);
    if (askers === undefined) return;
    this.#memory.wasEstablished = true;
    this.#memory.elections = 0;
    this.#memory.failed.clear();
    for (const sid of askers) this.#answer(sid);
  }

  /** The role has ended and the next election has not begun: there is nothing to tell. */
  left(): void {
    this.#leader.lost();
  }

  /** The outcome of the election was of no use: the leader could not be reached, or it was and announced no epoch. */
  didNotLead(sid: number, wasReached: boolean, costMs: number, now: number): void {
    const { failed } = this.#memory;
    if (wasReached) failed.unused(sid, costMs, now);
    else failed.unreachable(sid, costMs, now);
  }

  /** A connection came up: the other end learns this server's vote of now. */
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

  // Messages of the others.

  /** `from` is the server at the other end of the connection; what it says is not to be trusted. */
  receive(from: number, notification: Notification, now: number): void {
    if (from === this.#o.sid) return;
    if (this.#isLooking && this.#takeConfig(from, notification, now)) return;
    if (!this.#isLooking && notification.state === 'looking' && this.#o.quorums().knows(from))
      this.#lookedAt.set(from, now);
    if (!this.#o.quorums().isVoter(from)) return this.#hearNonVoter(from, now);
    this.#memory.emptyVoters.heard(from, notification);
    if (this.#isLooking) {
      this.#poll.receive(from, notification, now);
      return this.#conclude();
    }
    if (notification.state !== 'looking') return;
    this.#leader.asked(from);
    this.#answer(from);
  }

  /** A looking server that hears of a newer configuration brings it into force and starts again. */
  #takeConfig(from: number, { config: text }: Notification, now: number): boolean {
    const before = this.#o.quorums().committed;
    const config = this.#configs.newer(from, text, this.#o.quorums());
    if (config === undefined || !this.#o.newerConfig(config)) return false;
    const { committed } = this.#o.quorums();
    if (committed.version <= before.version || sameMembers(committed.config, before.config)) return false;
    this.look(now);
    return true;
  }

  #hearNonVoter(from: number, now: number): void {
    const isMember = this.#memory.scrutiny.isMember(from);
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
