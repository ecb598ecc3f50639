// Connects a member to its elections. election.ts knows only votes. This file gives it the member's history, the
// connections of the election port (port/), the runoff (liveness/), and the rules for lost data (safety/).
// `#receive` has all that a notification causes.
//
// The rules for lost data put a member in one of three states, which `endOf` turns into its vote:
//
// - It holds its vote. As far as it knows, its disk has all that it ever acknowledged. It votes with its currentEpoch
//   and last zxid.
//
// - It is empty. It cannot tell a new ensemble from its own wiped disk, so it abstains. It gets the vote from a leader
//   that synchronizes it, once every voter reports that it never had a leader (safety/new-ensemble.ts), or if it joins
//   a server that was the only voter (safety/census.ts).
//
// - It may have lost data, such as a log or an epoch file. It abstains until a leader has synchronized it. After some
//   losses, it is also enough that every voter reports the same history (safety/census.ts).
//
// Even with its vote, a server that has never had a leader needs one more rule. Say that A ran standalone, and now
// forms an ensemble with the empty B and C. All three are new, so all get their vote. But only A has the data, and B
// and C are a quorum without it. So once they hear of data, they support no candidate that lacks it (`#noticeData`).

import { formatZxid, zxidNone, zxidZero } from '@corral/protocol';
import type { EnsembleConfig, Notification, Zxid } from '@corral/protocol';
import type { EnsembleHost } from '../../contract/effects.ts';
import type { Configuration } from '../configuration.ts';
import { epochStart } from '../history.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Role } from '../zab.ts';
import { Census } from './safety/census.ts';
import { Election } from './election.ts';
import { Guards } from './safety/guards.ts';
import { runoffOf } from './liveness/member-runoff.ts';
import type { RunoffParts } from './liveness/member-runoff.ts';
import { ElectionMesh } from './port/mesh.ts';
import type { HistoryEnd, OwnNotification } from './options.ts';
import type { Runoff } from './liveness/runoff.ts';
import { SeenData } from './safety/seen-data.ts';
import type { Vote } from './vote.ts';

/** The leader from which a learner awaits the new epoch. */
export interface AwaitedLeader {
  readonly sid: number;
  /** True if a handover or reconfiguration has named it. */
  readonly isDesignated: boolean;
}

/** The calls to the member's state machine, beyond those of a role to its owner. */
export interface ElectorCalls {
  /** The current role; undefined between two roles. */
  readonly role: () => Role | undefined;
  /** False with a role, and while the member is leaving one. */
  readonly isLooking: () => boolean;
  readonly awaitedLeader: () => AwaitedLeader | undefined;
  /** Allocates an id for an outgoing connection attempt, unique across the election and quorum ports. */
  readonly nextDial: () => number;
  readonly decided: (vote: Vote) => void;
  /** Offers a newer configuration from a notification. Returns whether it was adopted. */
  readonly newerConfig: (config: EnsembleConfig) => boolean;
}

interface ElectorOptions extends ElectorCalls, RoleParts, Pick<RunoffParts, 'roles' | 'backoff' | 'progress'> {
  readonly host: EnsembleHost;
  readonly configuration: Configuration;
  /** Returns a uniform random number in [0, 1). */
  readonly random: () => number;
}

export class Elector {
  readonly election: Election;
  readonly mesh: ElectionMesh;
  readonly guards: Guards;
  readonly #o: ElectorOptions;
  readonly #local: MemberState;
  readonly #census: Census;
  readonly #runoff: Runoff | undefined;
  readonly #seen = new SeenData();
  /** The voters that have sent a notification since this server started. */
  readonly #heard = new Set<number>();
  /** The winner of the last election that has ended. */
  #elected: Vote | undefined;

  constructor(options: ElectorOptions) {
    this.#o = options;
    this.#local = options.local;
    this.#census = new Census(options.local, options.app);
    this.election = this.#buildElection();
    this.#runoff = runoffOf(options, this.election, () => this.mesh);
    this.mesh = this.#buildMesh();
    this.guards = this.#buildGuards();
  }

  // Starting an election.

  /** Starts an election. During one, it starts over in a new round, because this server's vote has changed. */
  look(): void {
    if (this.#census.isUnanimous) this.#acceptSameHistory();

    // This server has no data, and knows of a standalone server or an only voter that has some. It knows that only in
    // memory. If it restarted with its vote, it could elect another empty server before it hears of the data again.
    const knowsOfData = this.#seen.isStandalone || this.#census.isGrowing;
    if (knowsOfData && !this.#local.hasData) this.#o.disk.markNoVote();

    this.mesh.configured(this.#local.now); // dials the disconnected voters at once
    this.election.look(this.#local.now);
  }

  /** No voter has more than this one, so waiting for a leader could bring nothing back. */
  #acceptSameHistory(): void {
    const { vote, history, hasData } = this.#local;
    if (hasData) {
      const last = formatZxid(history.last);
      this.#local.note('warn', `all voters have the same history, up to ${last}: this server votes again`);
    } else {
      this.#local.note('info', 'this server is new to the ensemble, and votes without data');
    }
    vote.restore('sameHistory');
  }

  // Notifications.

  #send(to: number, notification: OwnNotification): void {
    const summary = notification.state === 'looking' ? this.#census.summaryFor(to) : undefined;
    const message = summary === undefined ? notification : { ...notification, summary };
    this.mesh.send(to, message, this.#local.now);
  }

  /**
   * All rules for an untrusted notification, in an order that matters: each may change the state that the next one sees.
   * Notifications arrive in every state, because a member with a role tells a looking one who leads.
   */
  #receive(from: number, notification: Notification): void {
    const { local, node, suspicion, configuration, identity, backoff, divergence } = this.#o;
    const { state, zxid = zxidNone, summary } = notification;

    // 1. The sender is alive.
    suspicion.heard(from);

    // 2. A runoff that ends a role cannot begin the next one until the disk is idle and the member is LOOKING. It tries
    // again in its next tick. That must come first, or this notification could lead back to the leader that was left.
    this.#runoff?.tick(local.now);

    // 3. The rules for lost data come before the election, because they may change this server's vote.
    this.guards.received(from, notification);
    this.#census.received(from, notification);
    this.#noticeData(from, Math.max(zxid, summary?.zxid ?? zxidNone) as Zxid);
    // Even without a transaction, an only voter has used epochs. Empty voters would reuse them, so they count as data.
    if (summary?.wasOnlyVoter === true) this.#noticeData(from, epochStart(1));
    if (this.election.isLooking && this.#census.isUnanimous) this.look();

    // 4. A member that cannot store its configuration catches up on the versions that it has skipped.
    if (local.quorums.knows(from)) configuration.announced(notification.config);

    // 5. A learner stops waiting for a leader that has gone back to an election. A candidate in a later round does not
    // count this server's vote, and may have no quorum without it.
    const awaited = state === 'looking' ? this.#o.awaitedLeader() : undefined;
    if (awaited?.sid === from && (awaited.isDesignated || notification.round > this.election.round))
      node.leave(`the expected leader (server ${from}) is in state LOOKING`);

    // 6. A vote for this server is useless if it has just rejected the sender for its history id, and would again.
    const isLooking = this.#o.isLooking();
    const isUseless = isLooking && notification.leader === local.options.sid && identity.wasRefused(from);
    if (!isUseless) {
      // 7. A voter without a leader may need this server for a quorum.
      if (state === 'looking' && local.quorums.isVoter(from)) backoff.cutShort();

      // 8. A former leader may report that its data was wrong, and not this server's. This one then votes, in a new round.
      if (isLooking && divergence.received(from, notification)) this.election.look(local.now);

      // 9. Fast leader election counts the vote, or answers with the current leader.
      this.election.receive(from, notification, local.now);
    }

    // 10. The first word of a voter shows a new server that the others accept it now.
    this.#redialIfAdmitted(from);
  }

  /** Records that a voter knows of data up to `zxid`, and withdraws support from a candidate that lacks it. */
  #noticeData(from: number, zxid: Zxid): void {
    const { epochs, history, quorums } = this.#local;

    // Once this server has had a leader, whatever it must keep is on a quorum, and the order of votes protects it.
    if (epochs.current !== 0) return;
    if (zxid <= history.last || !quorums.isVoter(from)) return;
    const rulesOutMore = this.#seen.add(zxid);
    if (!rulesOutMore) return;

    // A vote cannot be taken back within its round, so this starts a new round. After the election, it ends the role.
    if (this.election.isLooking) this.look();
    else if (this.#elected !== undefined && this.#seen.isMissingFrom(this.#elected))
      this.#o.node.leave(`server ${from} has seen data up to ${formatZxid(zxid)}, which the elected leader lacks`);
  }

  /**
   * Speeds up a new server that is added by editing zoo.cfg. The voters refuse its address, so its dials back off. Then
   * the operator restarts one of them with the new line, and that one tells the others to accept the address. The first
   * notification from a voter is the sign of it. The new server dials the rest at once, because it must be synchronized
   * before the operator restarts the leader too.
   */
  #redialIfAdmitted(from: number): void {
    const { vote, quorums, now } = this.#local;
    if (!quorums.isVoter(from) || this.#heard.has(from)) return;
    this.#heard.add(from);
    if (vote.isSuspendedFor('empty') && this.election.isLooking) this.mesh.configured(now);
  }

  // Time.

  tick(): void {
    this.election.tick(this.#local.now);
    this.mesh.tick(this.#local.now);
    this.#runoff?.tick(this.#local.now);
    this.guards.tick();
  }

  /** Time of the next timeout of the election or its connections. */
  get deadline(): number {
    return Math.min(this.election.deadline, this.mesh.deadline, this.#runoff?.deadline ?? Infinity);
  }

  // The wiring. The parts need each other, so each gets functions that reach the others once they exist.

  #buildElection(): Election {
    const { local, decided, newerConfig } = this.#o;
    const { sid, peerType, electionMinMs, electionMaxMs, electionFinalizeMs } = local.options;
    return new Election({
      sid,
      quorums: () => local.quorums,
      note: local.note.bind(local),
      peerType,
      ownVote: () => endOf(local),
      minMs: electionMinMs,
      maxMs: electionMaxMs,
      finalizeMs: electionFinalizeMs,
      send: (to, notification) => this.#send(to, notification),
      isConnected: (other) => !this.#o.suspicion.isSilent(other) && this.mesh.isConnected(other),
      lacksSeenData: (end) => local.epochs.current === 0 && this.#seen.isMissingFrom(end),
      decided: (vote) => {
        this.#elected = vote;
        decided(vote);
      },
      newEnsemble: () => local.vote.restore('newEnsemble'),
      roleChanged: () => this.#runoff?.roleChanged(local.now),
      proof: (other) => this.mesh.proofOf(other),
      newerConfig,
    });
  }

  #buildMesh(): ElectionMesh {
    const { local, host, disk, random, nextDial } = this.#o;
    const runoff = this.#runoff;
    return new ElectionMesh({
      sid: local.options.sid,
      quorums: () => local.quorums,
      note: local.note.bind(local),
      nextDial,
      dial: (dial, addresses) => host.dial(dial, 'election', addresses),
      isLooking: () => this.election.isLooking,
      connected: (other, now) => this.election.connected(other, now),
      durable: () => disk.durable,
      message: (from, notification) => this.#receive(from, notification),
      lease: (from, message) => this.#o.role()?.lease?.received(from, message),
      suspicion: (from, message) => this.#o.suspicion.received(from, message),
      runoff: runoff && {
        receive: (from, report, now) => {
          this.#noticeData(from, report.zxid);
          runoff.receive(from, report, now);
        },
        disconnected: (other, now) => runoff.disconnected(other, now),
      },
      random,
    });
  }

  #buildGuards(): Guards {
    const { local, progress, newerConfig } = this.#o;
    return new Guards({
      local,
      progress,
      newerConfig,
      isLooking: () => this.election.isLooking,
      isConnected: (other) => this.mesh.isConnected(other),
      isGrowing: () => this.#census.isGrowing,
      hasSeenData: () => this.#seen.isMissingFrom({ zxid: zxidZero, peerEpoch: 0 }),
      look: () => this.look(),
    });
  }
}

/**
 * The epoch and zxid for this server's vote, in each of the three states. A server that may have lost data reports no
 * zxid. Its epoch is at least 1, so that nobody takes it for an empty one, and starts a new ensemble over its loss.
 */
function endOf({ history, epochs, vote, hasData }: MemberState): HistoryEnd | undefined {
  if (vote.isHeld) return { zxid: history.last, peerEpoch: epochs.current };
  if (!hasData && vote.awaits('newEnsemble')) return undefined;
  return { zxid: zxidNone, peerEpoch: Math.max(1, epochs.current) };
}
