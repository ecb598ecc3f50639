// Handles a tree that has diverged from the leader's. Replicas that applied the same transactions have the same digest.
// If they do not, one of them serves wrong data and must not vote.
//
// A single wrong digest may be the leader's mistake, which would make all learners resynchronize at once, so
// learner-state.ts checks the next ones first. A diverged learner stops serving, notifies the leader, sets its files
// aside and takes a snapshot. If a quorum reports divergence, the leader gives up its own state and vote, and those
// learners elect another. Divergence soon after a replacement is only logged and counted, as in ZooKeeper.

import { formatZxid, zxidNone } from '@corral/protocol';
import type { Notification, QuorumPacket, Zxid } from '@corral/protocol';
import { beginsWith } from '../base/beginning.ts';
import type { MemberState } from './member-state.ts';
import type { RoleOwner } from './zab.ts';

/** Minimum time between two replacements of a diverged state, in ms. */
const againMs = 10 * 60_000;
/** Log interval for a persistent divergence, in ms. */
const logIntervalMs = 60_000;

const whereKept = 'the old data is kept in `differing-...` in the snapshot directory';

export class Divergence {
  readonly #local: MemberState;
  readonly #node: RoleOwner;
  /** The leader from which this server has diverged. */
  #leader: number | undefined;
  #foundAt = -Infinity;
  #loggedAt = -Infinity;
  /** Voters that reported divergence from this leader, and have not taken its snapshot since. */
  readonly #divergedVoters = new Set<number>();
  /** If set, the next SNAP moves the local snapshots and logs aside for diagnosis instead of deleting them. */
  mustKeep: boolean;

  constructor(local: MemberState, node: RoleOwner) {
    this.#local = local;
    this.#node = node;
    this.mustKeep = local.vote.reason === 'unverified';
  }

  /** False if a divergence already made this server resync from a snapshot within the last `againMs`. */
  get mayReplace(): boolean {
    return this.#local.now - this.#foundAt >= againMs;
  }

  /** On a learner: handles a digest mismatch at `zxid`. Returns whether this server must stop serving. */
  found(leader: number, zxid: Zxid): boolean {
    const { now } = this.#local;
    const fields = { leader, zxid: formatZxid(zxid) };
    if (!this.mayReplace) {
      const what = `data differs from leader ${leader} again within ${againMs / 60_000} minutes of a resync: still serving`;
      if (now - this.#loggedAt < logIntervalMs) return false;
      this.#loggedAt = now;
      this.#local.note('error', what, fields);
      return false;
    }
    this.#foundAt = now;
    this.#giveUp(leader);
    const what = `data differs from leader ${leader} (digest mismatch): this server stops serving and requests a snapshot`;
    this.#local.note('error', `${what}; ${whereKept}. Compare the two before you delete it`, fields);
    return true;
  }

  /** On a leader: counts a voter's report of divergence. True once a quorum has reported, so the leader is wrong. */
  reported(voter: number): boolean {
    const voters = this.#divergedVoters.add(voter);
    if (!this.#local.quorums.isQuorum((sid) => voters.has(sid))) return false;
    this.#giveUp();
    const what = 'data differs from a quorum of voters: this leader steps down, and needs a snapshot to vote again';
    this.#local.note('error', `${what}; ${whereKept}`, { voters: [...voters].join() });
    return true;
  }

  /**
   * Before a DIFF or TRUNC, verifies that the last common zxid is the same transaction on both servers. If it is not,
   * this server disconnects and requests a snapshot.
   */
  checkShared(leader: number, { zxid, data }: QuorumPacket): void {
    const { history, replacement, now } = this.#local;
    const own = history.at(history.indexAfter(zxid) - 1);
    if (own?.zxid !== zxid || data === null || beginsWith(own, data)) return;
    this.mustKeep = true;
    const what = `history differs from leader ${leader} (same zxid, different transaction): requesting a snapshot`;
    this.#local.note('error', `${what}; ${whereKept}`, { leader, zxid: formatZxid(zxid) });
    this.#node.leaveFor(replacement.ask(now), `the local history has diverged from leader ${leader}`);
  }

  /** On a leader: clears a learner's divergence report once it has installed this leader's snapshot. */
  agreed(learner: number): void {
    this.#divergedVoters.delete(learner);
  }

  /** Called after a leader's snapshot is installed. */
  replaced(): void {
    this.#divergedVoters.clear();
    this.#leader = undefined;
    this.mustKeep = false;
  }

  /**
   * Restores this server's right to vote if the former leader whose data differed reports that it has discarded that
   * data. Returns true if the vote was restored.
   */
  received(from: number, { state, zxid }: Notification): boolean {
    if (from !== this.#leader || state !== 'looking' || zxid !== zxidNone) return false;
    this.#leader = undefined;
    this.mustKeep = false;
    this.#local.vote.restore('leaderDiverged');
    this.#local.note('warn', `former leader ${from} has discarded its diverged data: this server votes again`);
    return true;
  }

  /** Marks the local data as wrong: this server neither votes nor serves until a snapshot has replaced it. */
  #giveUp(leader?: number): void {
    this.#leader = leader;
    this.mustKeep = true;
    this.#local.vote.suspend('differs');
  }
}
