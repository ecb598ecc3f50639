// The follower and observer roles: accept the leader's epoch (discovery.ts), get its history (synchronization.ts), log
// and acknowledge proposals (acceptance.ts), and apply commits (learner-state.ts). A transaction is applied as soon
// as it is committed, so no client waits for this server's disk. Observers acknowledge no proposals.

import {
  ProtocolError,
  formatZxid,
  packetTypes,
  readCommitAndActivate,
  readHandOver,
  readInformAndActivate,
} from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import type { PeerLink } from '../../contract/effects.ts';
import { epochStart } from '../history.ts';
import { receiveLabels } from '../labels.ts';
import { Acceptance } from './acceptance.ts';
import { Discovery } from './discovery.ts';
import { Intake } from './intake.ts';
import { Lag } from './lag.ts';
import { LeaderDial } from './leader-dial.ts';
import { LeaderChannel } from './leader-channel.ts';
import { LeaderTimeout } from './leader-timeout.ts';
import { LearnerLease } from './learner-lease.ts';
import { leaveAfter, whyClosed, whyTimedOut } from './learner-safety.ts';
import { LearnerState } from './learner-state.ts';
import { SessionPackets } from './session-packets.ts';
import { Succession } from './succession.ts';
import { Synchronization } from './synchronization.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Role } from '../zab.ts';

/** established: NEWLEADER is acknowledged. serving: UPTODATE has arrived. over: the tree has diverged. */
type Phase = 'connecting' | 'discovery' | 'synchronisation' | 'established' | 'serving' | 'over';
type LearnerHandler = (learner: Learner, packet: QuorumPacket) => void;

/** Synchronization packets that, unlike SNAP, rely on the learner's existing history. */
const continuations: ReadonlySet<number> = new Set([packetTypes.shared, packetTypes.diff, packetTypes.trunc]);

export class Learner implements Role {
  readonly kind: 'following' | 'observing';
  readonly leader: number;
  readonly #local: MemberState;
  readonly #parts: RoleParts;
  readonly #link = new LeaderChannel();
  readonly sendLabels = (data: Uint8Array): void => this.#link.labels(data);
  readonly #intake = new Intake(
    this.#link,
    (packet) => this.#handle(packet),
    (bytes) => this.#take(bytes, 0, bytes.length),
  );
  #connection = -1;
  readonly #dial: LeaderDial;
  readonly #discovery: Discovery;
  readonly sync: Synchronization;
  readonly #sessions: SessionPackets;
  readonly lease: LearnerLease;
  phase: Phase = 'connecting';
  readonly timeout: LeaderTimeout;
  readonly #acceptance: Acceptance;
  readonly #lag: Lag;
  readonly #state: LearnerState;
  readonly #succession: Succession;
  /** True once a leader handover has begun, so that this server may lead next. */
  isEnding = false;

  constructor(parts: RoleParts, leader: number, kind: 'following' | 'observing') {
    this.#local = parts.local;
    this.#parts = parts;
    this.leader = leader;
    this.kind = kind;
    this.#state = new LearnerState(parts, leader);
    this.#succession = new Succession(parts, leader, kind);
    this.#dial = new LeaderDial(parts.local, parts.node, leader);
    this.#discovery = new Discovery(parts, this.#link, this.#intake);
    this.#acceptance = new Acceptance(parts, this.#link);
    this.lease = new LearnerLease(parts, this.#link, leader);
    this.#lag = new Lag(parts, this.#link, this.#acceptance, this.lease, leader);
    this.sync = new Synchronization(parts, leader, this.#intake, (zxid) => this.#acceptance.restart(zxid));
    this.#sessions = new SessionPackets(parts, this.#link);
    this.timeout = new LeaderTimeout(parts.local);
  }

  start(): void {
    this.#dial.start();
  }

  get isServing(): boolean {
    return this.phase === 'serving';
  }

  // The connection to the leader.

  dialFailed(dial: number, reason: string): void {
    this.#dial.failed(dial, reason);
  }

  opened(connection: number, link: PeerLink, dial: number | undefined): void {
    if (!this.#dial.answered(dial) || this.#link.isOpen) return link.close();
    this.#connection = connection;
    this.#link.open(link);
    this.phase = 'discovery';
    this.#discovery.introduce(this.kind);
  }

  closed(connection: number): void {
    if (connection !== this.#connection) return;
    this.#link.lost();
    // A removed leader may disconnect before the reconfiguration is durable here.
    if (this.#succession.isNamed) return;
    this.#parts.node.leave(whyClosed(this.#local, this.leader, this.phase));
  }

  received(connection: number, bytes: Uint8Array, start: number, end: number): void {
    if (connection === this.#connection && this.#link.isOpen) this.#take(bytes, start, end);
  }

  /** Invalid input from the leader ends the role, but never halts the server. */
  #take(bytes: Uint8Array, start: number, end: number): void {
    const { last } = this.#local.history;
    // On a slow link, a snapshot or a single packet may take longer than the timeout.
    if (this.#intake.isStreaming || this.isServing) this.timeout.renew();
    try {
      this.#intake.take(bytes, start, end);
      if (!this.#link.isOpen) return;
      if (this.isServing) this.#local.traced('proposed', this.leader, last, this.#local.history.last);
      if (this.isServing) this.#sessions.reportIfDue();
      if (!this.#intake.isBusy) this.#apply();
      this.#intake.throttle(this.#acceptance.isLogBehind);
      this.#observeLag(end - start);
    } catch (error) {
      leaveAfter(error, this.#local, this.#parts.node, this.leader);
    }
  }

  /** After confirming a handover, a learner sends no more requests. */
  #observeLag(bytes: number): void {
    if (this.isServing && this.#link.isOpen && !this.isEnding) this.#lag.observe(bytes);
  }

  #handle(packet: QuorumPacket): void {
    this.timeout.renew();
    if (this.#discovery.hasDeferredSnapshot && continuations.has(packet.type))
      return this.#parts.node.leave(`reconnecting to leader ${this.leader} to request a snapshot`, this.leader);
    Learner.#handlers.get(packet.type)?.(this, packet);
  }

  static readonly #handlers = new Map<number, LearnerHandler>([
    [packetTypes.leaderInfo, (learner, packet) => learner.#leaderInfo(packet)],
    [packetTypes.diff, (learner, packet) => learner.#diff(packet.zxid)],
    [packetTypes.trunc, (learner, packet) => learner.#synchronize('TRUNC').trunc(packet.zxid)],
    [packetTypes.snap, (learner, packet) => learner.#synchronize('SNAP').snap(packet)],
    [packetTypes.proposal, (learner, packet) => learner.#proposal(packet.zxid, packet.data)],
    [packetTypes.commit, (learner, packet) => learner.#acceptance.commit(packet.zxid)],
    [packetTypes.inform, (learner, packet) => learner.#inform(packet.zxid, packet.data)],
    [packetTypes.commitAndActivate, (learner, packet) => learner.#commitAndActivate(packet)],
    [packetTypes.informAndActivate, (learner, packet) => learner.#informAndActivate(packet)],
    [packetTypes.newLeader, (learner, packet) => learner.#newLeader(packet)],
    [packetTypes.upToDate, (learner) => learner.#upToDate()],
    [packetTypes.ping, (learner, packet) => learner.#sessions.ping(packet.zxid, learner.isServing)],
    [packetTypes.lease, (learner, packet) => learner.lease.packet(packet)],
    [packetTypes.revalidate, (learner, packet) => learner.#inOrder()?.revalidated(packet, learner.#lag)],
    [packetTypes.movesLogged, (learner, packet) => learner.#synchronize('movesLogged').receiveMovesLogged(packet)],
    [packetTypes.moved, (learner, packet) => learner.#sessions.moved(packet)],
    [packetTypes.labels, (learner, packet) => receiveLabels(learner.#local, learner.leader, packet)],
    [packetTypes.sync, (learner) => learner.#inOrder()?.synced()],
    [packetTypes.historyId, (learner, packet) => learner.sync.receiveHistoryId(packet, learner.isServing)],
    [packetTypes.roster, (learner, packet) => learner.sync.receiveRoster(packet)],
    [packetTypes.inForce, (learner, packet) => learner.#synchronize('inForce').receiveActiveConfig(packet)],
    [packetTypes.handOver, (learner, packet) => learner.#handOver(packet)],
    [packetTypes.shared, (learner, packet) => learner.#parts.divergence.checkShared(learner.leader, packet)],
  ]);

  #expect(phase: Phase, what: string): void {
    if (this.phase !== phase) throw new ProtocolError(`unexpected packet ${what} during ${this.phase}`);
  }

  // Discovery and synchronization.

  #leaderInfo(packet: QuorumPacket): void {
    this.#expect('discovery', 'leaderInfo');
    this.#discovery.announced(packet, () => (this.phase = 'synchronisation'));
  }

  #diff(zxid: Zxid): void {
    this.#synchronize('DIFF').diff();
    this.#acceptance.share(zxid);
  }

  #synchronize(packet: string): Synchronization {
    this.#expect('synchronisation', packet);
    return this.sync;
  }

  #proposal(zxid: Zxid, data: Uint8Array | null): void {
    if (this.sync.kind === 'none' || data === null)
      throw new ProtocolError(`proposal ${formatZxid(zxid)} is empty or precedes synchronization`);
    // After a SNAP, the leader may repeat transactions that the snapshot contains.
    if (zxid > this.#local.history.last || this.phase === 'serving') this.#acceptance.propose(zxid, data);
  }

  #inform(zxid: Zxid, data: Uint8Array | null): void {
    this.#proposal(zxid, data);
    this.#acceptance.commit(zxid);
  }

  /** Acknowledges NEWLEADER once the history and currentEpoch are durable. */
  #newLeader(packet: QuorumPacket): void {
    this.#expect('synchronisation', 'newLeader');
    const { epoch } = this.#discovery;
    this.sync.newLeader(packet, epoch, () => {
      this.phase = 'established';
      if (this.#local.options.isConfigReadOnly === true && this.sync.hasRoster) this.#link.readOnlyConfig();
      this.lease.join();
      this.#link.acknowledge(epochStart(epoch));
      // A promoted observer must reconnect as a follower now, because the leader may need it for a quorum.
      if (this.kind === 'observing') this.#succession.checkRole(this.#acceptance.durable);
    });
  }

  /** UPTODATE means that the leader is established, so the commits received during synchronization are final. */
  #upToDate(): void {
    this.#expect('established', 'upToDate');
    const { node, app, local } = this.#parts;
    const { epoch } = this.#discovery;
    this.phase = 'serving';
    this.timeout.serve();
    this.#link.acknowledge(epochStart(epoch));
    this.#acceptance.begin();
    this.#apply();
    if (!this.isServing) return;
    this.sync.activateConfig(epoch, this.#acceptance.committed);
    local.stats.synchronized(this.kind, local.now - this.timeout.since);
    node.established(this.kind, epoch);
    this.lease.begin(() => app.follow(this.#link, this.leader));
    this.#state.renewDoubt();
    app.clients.resubmit();
    this.#observeLag(0);
    this.#acceptance.acknowledge(this.kind);
    this.#succession.checkRole(this.#acceptance.durable);
  }

  // Broadcast phase: proposals and commits from the leader.

  accepted(zxid: Zxid): void {
    this.#acceptance.written(zxid);
    if (this.isServing) this.#acceptance.acknowledge(this.kind);
    this.#apply();
    this.#succession.leaveWhenDone(this.#acceptance.durable);
    if (this.#intake.isBusy) this.timeout.renew(); // the leader is not to blame for packets that were not read
    this.#intake.throttle(this.#acceptance.isLogBehind);
  }

  /** Applies the committed transactions, and ends the role if the tree has diverged. */
  #apply(): void {
    if (!this.isServing) return;
    this.#leaveIfWrong(this.#state.apply(this.#acceptance.committed));
    this.#acceptance.trim();
  }

  #leaveIfWrong(differing: Zxid | undefined): void {
    if (differing === undefined) return;
    this.phase = 'over';
    this.#link.differs(differing);
    this.#parts.node.leave(`digest mismatch with the leader (server ${this.leader})`);
  }

  /** The answers to a sync and a REVALIDATE keep their place among the commits, because they are barriers (forwarded.ts). */
  #inOrder(): SessionPackets | undefined {
    this.#apply();
    return this.isServing ? this.#sessions : undefined;
  }

  // Activating a committed reconfiguration.

  #commitAndActivate({ zxid, data }: QuorumPacket): void {
    this.#acceptance.commit(zxid);
    this.#reconfigured(zxid, readCommitAndActivate(data));
  }

  #informAndActivate({ zxid, data }: QuorumPacket): void {
    const { designatedLeader, txn } = readInformAndActivate(data);
    this.#inform(zxid, txn);
    this.#reconfigured(zxid, designatedLeader);
  }

  #reconfigured(zxid: Zxid, designated: number): void {
    const config = this.#succession.configIn(zxid);
    if (config === undefined) return;
    this.#apply(); // reply to the reconfig request before the role can end
    this.#succession.reconfigure(zxid, config, designated);
    this.#succession.leaveWhenDone(this.#acceptance.durable);
  }

  /** Handles both handover packets: the empty one asks to hold requests, and the second names the successor. */
  #handOver(packet: QuorumPacket): void {
    this.#expect('serving', 'handOver');
    const over = readHandOver(packet.data);
    if (over === undefined) {
      this.isEnding = true;
      this.timeout.freeze();
      this.#parts.app.hold();
      return this.#link.handOver();
    }
    this.#apply();
    this.#parts.app.clients.announce(over);
    this.#succession.leaveFor(over.successor); // at once, because the clients are held
  }

  get deadline(): number {
    return Math.min(this.timeout.at, this.#dial.deadline, this.#state.deadline, this.lease.deadline);
  }

  tick(): void {
    if (this.#local.now >= this.timeout.at && !this.#intake.isBusy)
      return this.#parts.node.leave(whyTimedOut(this.#local, this.leader, this.phase));
    const whyLapsed = this.lease.tick();
    if (whyLapsed !== undefined) return this.#parts.node.leave(whyLapsed);
    if (this.isServing && !this.#link.isOpen) return; // a quorum's verdict may have ended the role
    this.#dial.tick();
    if (this.isServing && this.#intake.isBusy) this.#sessions.reportIfDue();
    this.#leaveIfWrong(this.#state.overdue());
    this.#observeLag(0);
  }

  flush(): void {
    this.#link.flush(this.#parts.disk.durable);
  }

  end(): void {
    this.flush();
    const wasReached = this.phase !== 'connecting' && !this.sync.isLeaderRejected;
    if (!this.timeout.hasServed) this.#parts.node.election.didNotLead(this.leader, wasReached);
    this.#lag.end();
    this.lease.left();
    this.#link.close();
    this.#intake.end();
  }
}
