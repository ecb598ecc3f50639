// The leader role: learner connections, packet dispatch and timeouts. It runs Zab's three phases: discovery
// (leader-discovery.ts), synchronization (synchronizer.ts) and broadcast (broadcast.ts). Learners that connect later go
// through the same steps.

import { ProtocolError, counterOf, packetNames, packetTypes, zxidNone } from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import type { PeerLink } from '../../contract/effects.ts';
import { invariant } from '../../base/invariant.ts';
import { withoutVote } from '../election/safety/obstacles.ts';
import { LearnerAdmission } from './admission.ts';
import type { Broadcast } from './broadcast.ts';
import { HandOver } from './handover.ts';
import { LeaderDiscovery } from './leader-discovery.ts';
import type { Leading } from './leader-interface.ts';
import { LearnerBudget } from './learner-budget.ts';
import { logDisconnect } from './learner-log.ts';
import { LearnerProgress } from './learner-progress.ts';
import { LearnerRequests } from './learner-requests.ts';
import { LearnerRateLimit } from './learner-rate-limit.ts';
import { Leases } from './leases.ts';
import { SlowLeader } from './slow-leader.ts';
import { deadlineOf, dropLate, dropOutpaced } from './slow-learners.ts';
import { SnapTurns } from './snap-turns.ts';
import { Synchronizer } from './synchronizer.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Role } from '../zab.ts';

type LeaderHandler = (leader: Leader, learner: LearnerProgress, packet: QuorumPacket) => void;

export class Leader implements Role, Leading {
  readonly kind = 'leading';
  readonly local: MemberState;
  readonly #parts: RoleParts;
  readonly #learners = new Map<number, LearnerProgress>();
  readonly #admission: LearnerAdmission;
  readonly #discovery: LeaderDiscovery;
  readonly #synchronizer: Synchronizer;
  readonly #requests: LearnerRequests;
  readonly #rateLimit: LearnerRateLimit;
  readonly #ownLog: SlowLeader;
  readonly budget: LearnerBudget;
  readonly lease: Leases;
  readonly #snapTurns: SnapTurns;
  /** Synchronizing or lagging learners whose socket has drained. They are sent more in the next turn. */
  readonly #drained = new Set<LearnerProgress>();
  /** The initLimit deadline of the current phase; Infinity once established. */
  #phaseDeadline: number;
  #nextPing = Infinity;
  #nextCheck = Infinity;
  #handOver: HandOver | undefined;

  constructor(parts: RoleParts) {
    const { local, node } = parts;
    this.local = local;
    this.#parts = parts;
    this.#phaseDeadline = local.now + local.options.initLimitMs;
    this.#requests = new LearnerRequests(parts, this);
    this.#rateLimit = new LearnerRateLimit(() => node.requestTurn(), local.thresholds.learnerUnitsPerTurn);
    this.#ownLog = new SlowLeader(parts);
    this.budget = new LearnerBudget(parts, this, (learner) => this.#snapTurns.yielded(learner));
    this.#snapTurns = new SnapTurns(parts, this, this.budget);
    this.lease = new Leases(parts);
    const synchronizer = new Synchronizer(parts, this, this.#snapTurns, this.lease, {
      established: () => this.#established(),
      copied: () => this.budget.enforce(),
    });
    this.#synchronizer = synchronizer;
    this.#discovery = new LeaderDiscovery(parts, this, {
      promised: (epoch) => synchronizer.begin(epoch),
      entered: () => synchronizer.checkEstablished(),
      joined: (learner) => synchronizer.synchronize(learner),
    });
    this.#admission = new LearnerAdmission(this, (learner, handshake) => this.#discovery.handshake(learner, handshake));
  }

  start(): void {
    this.#discovery.start();
  }

  get isServing(): boolean {
    return this.#synchronizer.isEstablished;
  }

  get phase(): 'discovery' | 'synchronisation' | 'broadcast' {
    if (this.isServing) return 'broadcast';
    return this.#broadcast === undefined ? 'discovery' : 'synchronisation';
  }

  get learners(): ReadonlyMap<number, LearnerProgress> {
    return this.#learners;
  }

  get broadcast(): Broadcast | undefined {
    return this.isServing ? this.#broadcast : undefined;
  }

  /** The broadcast phase (proposals, ACKs and commits); undefined during discovery. */
  get #broadcast(): Broadcast | undefined {
    return this.#synchronizer.broadcast;
  }

  // Connections from learners.

  opened(connection: number, link: PeerLink): void {
    invariant(!this.#learners.has(connection), 'a connection is opened once', { connection });
    const { now } = this.local;
    this.#admission.makeRoom();
    this.#learners.set(
      connection,
      new LearnerProgress(connection, link, now, now + this.#admission.handshakeTimeoutMs),
    );
  }

  received(connection: number, bytes: Uint8Array, start: number, end: number): void {
    const learner = this.#learners.get(connection);
    if (learner === undefined || learner.isGone) return;
    if (learner.isPostponed) return learner.kept.raw(bytes.subarray(start, end));
    this.#rateLimit.received(learner, end - start);
    this.#receive(learner, bytes, start, end);
  }

  #receive(learner: LearnerProgress, bytes: Uint8Array, start: number, end: number): void {
    try {
      learner.push(bytes, start, end);
      let isOver = this.#rateLimit.isOver(learner);
      for (let packet = learner.reader.next(); packet !== undefined; packet = learner.reader.next()) {
        this.#packet(learner, packet);
        if (learner.isGone) return;
        isOver = this.#rateLimit.handled(learner, packet);
        if (!isOver) continue;
        learner.kept.raw(learner.reader.takeRest());
        break;
      }
      if (isOver) this.#rateLimit.postpone(learner);
      this.#admission.boundUnfinished(learner);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      return this.drop(learner, error.message);
    }
    this.#broadcast?.tryCommit();
  }

  /** Resumes the learners that were rate-limited in the previous turn. */
  #resumePostponed(): void {
    for (const learner of this.#rateLimit.turn()) {
      learner.isPostponed = false;
      if (learner.isGone) continue;
      learner.link.resume();
      const bytes = learner.kept.detach(0);
      this.#receive(learner, bytes, 0, bytes.length);
    }
  }

  drained(connection: number): void {
    const learner = this.#learners.get(connection);
    if (learner === undefined || (learner.state !== 'sending' && !learner.queue.isLagging)) return;
    // Resume sending in the next event loop turn: a fast link would drain again at once and starve other sockets.
    this.#drained.add(learner);
    this.#parts.node.requestTurn();
  }

  closed(connection: number): void {
    const learner = this.#learners.get(connection);
    if (learner === undefined) return;
    this.#learners.delete(connection);
    if (!learner.isGone) logDisconnect(this.local, learner, 'the learner closed the connection');
    this.#forget(learner);
  }

  dialFailed(): void {
    // Nothing to do: a leader opens no outgoing quorum connections.
  }

  drop(learner: LearnerProgress, reason: string): void {
    if (learner.isGone) return;
    logDisconnect(this.local, learner, reason);
    learner.flush(this.#parts.disk.durable);
    this.#forget(learner);
    learner.link.close();
  }

  #forget(learner: LearnerProgress): void {
    if (learner.isGone) return;
    this.lease.left(learner);
    learner.forget();
    if (!this.isServing) this.#discovery.lost(learner);
    this.#admission.gone(learner);
  }

  // Handlers for packets from learners.

  static readonly #handlers = new Map<number, LeaderHandler>([
    [packetTypes.followerInfo, (leader, learner, packet) => leader.#admission.receiveHandshake(learner, packet, false)],
    [packetTypes.observerInfo, (leader, learner, packet) => leader.#admission.receiveHandshake(learner, packet, true)],
    [packetTypes.ackEpoch, (leader, learner, packet) => leader.#discovery.ackEpoch(learner, packet)],
    [packetTypes.ack, (leader, learner, packet) => leader.#ack(learner, packet.zxid)],
    [packetTypes.ping, (leader, learner, packet) => leader.#requests.pong(learner, packet, leader.#broadcast)],
    [packetTypes.request, (leader, learner, packet) => leader.#requests.request(learner, packet, leader.#broadcast)],
    [
      packetTypes.revalidate,
      (leader, learner, packet) => leader.#requests.revalidate(learner, packet, leader.#broadcast),
    ],
    [packetTypes.lease, (leader, learner, packet) => leader.lease.packet(learner, packet)],
    [packetTypes.claim, (leader, learner, packet) => leader.#requests.claim(learner, packet)],
    [packetTypes.release, (leader, learner, packet) => leader.#requests.release(learner, packet)],
    [packetTypes.handOver, (leader, learner) => leader.#handOver?.answered(learner)],
    [packetTypes.readOnlyConfig, (_, learner) => void (learner.isConfigReadOnly = true)],
    [packetTypes.labels, (leader, learner, packet) => leader.#requests.labels(learner, packet)],
    [packetTypes.differs, (leader, learner, packet) => leader.#requests.differs(learner, packet.zxid)],
  ]);

  #packet(learner: LearnerProgress, packet: QuorumPacket): void {
    const { now, options } = this.local;
    const isLearnerInfo = packet.type === packetTypes.followerInfo || packet.type === packetTypes.observerInfo;
    if (learner.state === 'waiting' || (learner.state === 'connected') !== isLearnerInfo)
      throw new ProtocolError(`unexpected ${packetNames.get(packet.type) ?? packet.type} in state ${learner.state}`);
    this.#admission.received(learner);
    learner.heardAt = now;
    learner.deadline = now + (learner.isForwarded && learner.hasHistory ? options.syncLimitMs : options.initLimitMs);
    Leader.#handlers.get(packet.type)?.(this, learner, packet);
  }

  #ack(learner: LearnerProgress, zxid: Zxid): void {
    const { hasHistory } = learner;
    this.#synchronizer.acknowledged(learner, zxid);
    if (hasHistory || !learner.hasHistory) return;
    this.#admission.settle(learner);
    this.local.claims.joined(learner.sid);
    this.#handOver?.include(learner);
  }

  // Broadcast phase: proposals, ACKs and commits.

  accepted(zxid: Zxid): void {
    this.#broadcast?.accepted(zxid);
  }

  turn(): void {
    this.#resumePostponed();
    for (const learner of this.#drained)
      if (this.#drained.delete(learner) && !learner.isGone) this.#synchronizer.feed(learner);
    this.#broadcast?.turn();
    this.#shareMemory();
    if (this.isServing && counterOf(this.#synchronizer.lastProposed) >= this.local.options.counterMax)
      this.#parts.app.beginHandOver('the zxid counter is nearly exhausted: starting a new epoch');
  }

  /** Drops the learners that hold too much, and begins the SNAPs that have room now. */
  #shareMemory(): void {
    if (this.isServing) dropOutpaced(this, this.#parts);
    if (this.isServing) this.budget.dropOversized();
    for (let due = this.#snapTurns.due(); due; due = this.#snapTurns.due()) this.#synchronizer.synchronize(due);
  }

  // Planned handover of leadership.

  /** Starts a handover. Undefined if this leader is not established yet. */
  handOver(): HandOver | undefined {
    if (!this.isServing) return undefined;
    return (this.#handOver ??= new HandOver(this, this.#broadcast!));
  }

  // Timeouts and pings.

  restartClock(): void {
    this.#phaseDeadline = this.local.now + this.local.options.initLimitMs;
  }

  #established(): void {
    const { now, options } = this.local;
    this.#phaseDeadline = Infinity;
    this.#nextPing = now + options.tickMs / 2;
    this.#nextCheck = now + options.tickMs;
  }

  get deadline(): number {
    const phase = this.#phaseDeadline + this.local.diskAllowanceMs;
    let deadline = Math.min(phase, this.#nextPing, this.#nextCheck, this.#admission.deadline, this.lease.deadline);
    for (const learner of this.#learners.values()) deadline = Math.min(deadline, deadlineOf(learner, this.local));
    return deadline;
  }

  tick(): void {
    const { now, options } = this.local;
    if (now >= this.#phaseDeadline + this.local.diskAllowanceMs) {
      this.local.claims.adopt(this.local.epochs.accepted);
      const why = withoutVote(uncountedBy(this));
      return this.#parts.node.leave(`no quorum of followers within ${options.initLimitMs} ms (${this.phase})${why}`);
    }
    if (this.isServing) for (const learner of this.#learners.values()) this.#synchronizer.dropIfIncompatible(learner);
    dropLate(this, this.#parts, this.#admission.handshakeTimeoutMs);
    this.#admission.tick();
    this.#snapTurns.tick();
    this.#shareMemory();
    if (!this.isServing) return;
    const whyLapsed = this.lease.tick();
    if (whyLapsed !== undefined) return this.#parts.node.leave(whyLapsed);
    if (now >= this.#nextPing) {
      this.#nextPing = now + options.tickMs / 2;
      this.#broadcast!.ping();
      this.#snapTurns.pingWaiting();
      this.#ownLog.check(this.#broadcast!.lastAcknowledged);
    }
    if (now < this.#nextCheck) return;
    this.#nextCheck = now + options.tickMs;
    if (!this.#broadcast!.hasQuorum)
      return this.#parts.node.leave('quorum lost: too few synchronized followers are connected');
    grantEpochClaim(this.#parts);
  }

  flush(): void {
    if (this.#broadcast !== undefined) return this.#broadcast.flush();
    for (const learner of this.#learners.values()) learner.flush(this.#parts.disk.durable);
  }

  end(): void {
    this.lease.stop();
    // Flush the commits first, so that followers can reply to their clients before the connection closes.
    this.#broadcast?.finish(this.budget.bytesMax);
    for (const learner of this.#learners.values()) {
      if (learner.isGone) continue;
      learner.flush(this.#parts.disk.durable);
      this.#forget(learner);
      learner.link.close();
    }
    this.#learners.clear();
  }
}

/** Starts a new epoch for a member that cannot join because it has accepted a higher one. */
function grantEpochClaim({ local, node, app }: RoleParts): void {
  const sid = local.claims.due(local.now, (member) => node.election.lookedAt(member));
  if (sid === undefined) return;
  local.stats.disloyalVoters++;
  local.claims.granted(local.now);
  local.claims.adopt(local.epochs.accepted);
  app.beginHandOver(`server ${sid} has accepted a higher epoch: starting a new epoch to let it join`);
}

/** Voters that have acknowledged the epoch without a last zxid, which discovery does not count. */
export const uncountedBy = ({ learners, local }: Leader): number[] =>
  [...learners.values()]
    .filter(
      ({ sid, state, lastZxid }) => state === 'acknowledged' && lastZxid === zxidNone && local.quorums.isVoter(sid),
    )
    .map(({ sid }) => sid);
