// Following and observing: promise the leader's epoch (discovery.ts), get its history (synchronisation.ts), then log what it
// proposes, acknowledge what is durable (acceptance.ts) and apply what it decides (learner-state.ts). Memory never holds what
// the disk does not: a transaction is applied when it is decided and durable here, in that order of its leader. An observer
// does the same without a voice.

import {
  ProtocolError,
  formatZxid,
  packetTypes,
  readCommitAndActivate,
  readHandOver,
  readInformAndActivate,
  readRevalidateReply,
} from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import type { PeerLink } from '../../contract/effects.ts';
import { epochStart } from '../history.ts';
import { Acceptance } from './acceptance.ts';
import { Discovery } from './discovery.ts';
import { Intake } from './intake.ts';
import { LeaderDial } from './leader-dial.ts';
import { LeaderChannel } from './leader-channel.ts';
import { isOnlyProposed, leaveAfter, whyClosed } from './learner-safety.ts';
import { LearnerState } from './learner-state.ts';
import { Succession } from './succession.ts';
import { Synchronisation } from './synchronization.ts';
import type { Known } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Role } from '../zab.ts';

/** How far this server has come with its leader. */
type Phase = 'connecting' | 'discovery' | 'synchronisation' | 'established' | 'serving' | 'over';
type Handler = (learner: Learner, packet: QuorumPacket) => void;

/** Packets with which a leader builds on the learner's own history. */
const continuations: ReadonlySet<number> = new Set([packetTypes.shared, packetTypes.diff, packetTypes.trunc]);

export class Learner implements Role {
  readonly kind: 'following' | 'observing';
  readonly leader: number;
  readonly #known: Known;
  readonly #parts: RoleParts;
  readonly #link = new LeaderChannel();
  readonly #intake = new Intake(
    this.#link,
    (packet) => this.#handle(packet),
    (bytes) => this.#take(bytes, 0, bytes.length),
  );
  #connection = -1;
  readonly #dial: LeaderDial;
  readonly #discovery: Discovery;
  readonly sync: Synchronisation;
  phase: Phase = 'connecting';
  #deadline: number;
  /** It has led so far that this server could serve. */
  #hasServed = false;
  readonly #acceptance: Acceptance;
  readonly #state: LearnerState;
  readonly #succession: Succession;
  /** The leader is about to end its term, and has until the deadline: others may know the next one before this server. */
  isEnding = false;
  readonly #since: number;

  constructor(parts: RoleParts, leader: number, kind: 'following' | 'observing') {
    const { known } = parts;
    this.#known = known;
    this.#parts = parts;
    this.leader = leader;
    this.kind = kind;
    this.#state = new LearnerState(parts, leader);
    this.#succession = new Succession(parts, leader, kind);
    this.#dial = new LeaderDial(known, parts.term, leader);
    this.#discovery = new Discovery(parts, this.#link, this.#intake);
    this.#acceptance = new Acceptance(parts, this.#link);
    this.sync = new Synchronisation(parts, leader, this.#intake, (zxid) => this.#acceptance.restart(zxid));
    this.#since = known.now;
    this.#deadline = known.now + known.options.initLimitMs;
  }

  start(): void {
    this.#dial.start();
  }

  get isServing(): boolean {
    return this.phase === 'serving';
  }

  // Connection.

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
    // A leader that hands over may be gone before the disk here is done with the transaction that says so.
    if (this.#succession.isNamed) return;
    this.#parts.term.leave(whyClosed(this.#known, this.leader, this.phase));
  }

  drained(): void {
    // The pipeline bounds the writes in flight, and so the bytes that a learner sends.
  }

  received(connection: number, bytes: Uint8Array, start: number, end: number): void {
    if (connection !== this.#connection || !this.#link.isOpen) return;
    this.#take(bytes, start, end);
  }

  /** A leader may send anything, however wrong: then this connection ends, and nothing else. */
  #take(bytes: Uint8Array, start: number, end: number): void {
    const { now, options, history } = this.#known;
    const { last } = history;
    if (this.#intake.isStreaming) this.#deadline = now + options.initLimitMs;
    try {
      this.#intake.take(bytes, start, end);
      if (!this.#link.isOpen) return;
      if (this.isServing) this.#known.traced('proposed', this.leader, last, history.last);
      if (!this.#intake.isBusy) this.#apply();
    } catch (error) {
      leaveAfter(error, this.#known, this.#parts.term, this.leader);
    }
  }

  #handle(packet: QuorumPacket): void {
    const { syncLimitMs, initLimitMs } = this.#known.options;
    if (!this.isEnding) this.#deadline = this.#known.now + (this.isServing ? syncLimitMs : initLimitMs);
    if (this.#discovery.hasDeferredSnapshot && continuations.has(packet.type))
      return this.#parts.term.leave(`it reconnects to leader ${this.leader} to request a snapshot`, this.leader);
    Learner.#handlers.get(packet.type)?.(this, packet);
  }

  static readonly #handlers = new Map<number, Handler>([
    [packetTypes.leaderInfo, (learner, packet) => learner.#leaderInfo(packet)],
    [packetTypes.diff, (learner, packet) => learner.#diff(packet.zxid)],
    [packetTypes.trunc, (learner, packet) => learner.#synchronise('TRUNC').trunc(packet.zxid)],
    [packetTypes.snap, (learner, packet) => learner.#synchronise('SNAP').snap(packet.zxid)],
    [packetTypes.proposal, (learner, packet) => learner.#proposal(packet.zxid, packet.data)],
    [packetTypes.commit, (learner, packet) => learner.#acceptance.commit(packet.zxid)],
    [packetTypes.inform, (learner, packet) => learner.#inform(packet.zxid, packet.data)],
    [packetTypes.commitAndActivate, (learner, packet) => learner.#commitAndActivate(packet)],
    [packetTypes.informAndActivate, (learner, packet) => learner.#informAndActivate(packet)],
    [packetTypes.newLeader, (learner, packet) => learner.#newLeader(packet)],
    [packetTypes.upToDate, (learner) => learner.#upToDate()],
    [packetTypes.ping, (learner, packet) => learner.#ping(packet.zxid)],
    [packetTypes.revalidate, (learner, packet) => learner.#revalidated(packet)],
    [
      packetTypes.moved,
      (learner, { data }) => learner.#parts.app.pipeline.learner.moved(readRevalidateReply(data).session),
    ],
    [packetTypes.sync, (learner) => learner.#synced()],
    [packetTypes.historyId, (learner, packet) => learner.sync.historyTold(packet, learner.isServing)],
    [packetTypes.roster, (learner, packet) => learner.sync.rosterTold(packet)],
    [packetTypes.inForce, (learner, packet) => learner.#synchronise('inForce').inForceTold(packet)],
    [packetTypes.handOver, (learner, packet) => learner.#handOver(packet)],
    [packetTypes.shared, (learner, packet) => learner.#parts.differences.checkShared(learner.leader, packet)],
  ]);

  #expect(phase: Phase, what: string): void {
    if (this.phase !== phase) throw new ProtocolError(`${what} during ${this.phase}`);
  }

  // Discovery and synchronisation.

  #leaderInfo(packet: QuorumPacket): void {
    this.#expect('discovery', 'leaderInfo');
    this.#discovery.announced(packet, () => (this.phase = 'synchronisation'));
  }

  #diff(zxid: Zxid): void {
    this.#synchronise('DIFF').diff();
    this.#acceptance.share(zxid);
  }

  #synchronise(packet: string): Synchronisation {
    this.#expect('synchronisation', packet);
    return this.sync;
  }

  #proposal(zxid: Zxid, data: Uint8Array | null): void {
    if (this.sync.kind === 'none' || data === null) throw new ProtocolError(`proposal ${formatZxid(zxid)} out of turn`);
    // Right after a snapshot a leader may repeat what the snapshot has.
    if (zxid > this.#known.history.last || this.phase === 'serving') this.#acceptance.propose(zxid, data);
  }

  #inform(zxid: Zxid, data: Uint8Array | null): void {
    this.#proposal(zxid, data);
    this.#acceptance.commit(zxid);
  }

  /** Once the history is durable, this server belongs to the epoch and says so. */
  #newLeader(packet: QuorumPacket): void {
    this.#expect('synchronisation', 'newLeader');
    const { epoch } = this.#discovery;
    this.sync.newLeader(packet, epoch, () => {
      this.phase = 'established';
      this.#link.acknowledge(epochStart(epoch));
      // The leader may need this server's vote to get any further.
      if (this.kind === 'observing') this.#succession.checkRole(this.#acceptance.durable);
    });
  }

  /** The leader is established: what it called decided is. */
  #upToDate(): void {
    this.#expect('established', 'upToDate');
    const { options, now, stats } = this.#known;
    const { term, app } = this.#parts;
    const { epoch } = this.#discovery;
    this.phase = 'serving';
    this.#hasServed = true;
    this.#deadline = now + options.syncLimitMs;
    const { config } = this.sync;
    if (config !== undefined && !isOnlyProposed(config.version, epoch, this.#acceptance.decided)) term.activate(config);
    this.#link.acknowledge(epochStart(epoch));
    this.#acceptance.begin();
    this.#apply();
    if (!this.isServing) return;
    stats.synchronised(this.kind, now - this.#since);
    term.established(this.kind, epoch);
    app.follow(this.#link, this.leader, epoch);
    this.#acceptance.acknowledge(this.kind);
    this.#succession.checkRole(this.#acceptance.durable);
  }

  // Broadcast.

  /** Everything up to zxid is durable here. */
  accepted(zxid: Zxid): void {
    this.#acceptance.written(zxid);
    if (this.isServing) this.#acceptance.acknowledge(this.kind);
    this.#apply();
    this.#succession.leaveWhenDone(this.#acceptance.durable);
  }

  /** Applies what is decided and durable, unless that shows that the state here is not the leader's. */
  #apply(): void {
    if (this.phase !== 'serving') return;
    this.#leaveIfWrong(this.#state.apply(this.#acceptance.ready));
  }

  #leaveIfWrong(differing: Zxid | undefined): void {
    if (differing === undefined) return;
    this.phase = 'over';
    this.#link.differs(differing);
    this.#parts.term.leave(`its data differs from that of the leader (server ${this.leader})`);
  }

  #ping(zxid: Zxid): void {
    this.#link.pong(zxid, this.isServing ? this.#parts.app.pipeline.learner.takeTouched() : []);
  }

  #revalidated(packet: QuorumPacket): void {
    const { session, valid } = readRevalidateReply(packet.data);
    this.#parts.app.pipeline.learner.revalidated(session, valid);
  }

  /** Everything decided before the leader answered is applied first, which may have to wait for the disk. */
  #synced(): void {
    this.#state.synced(this.#acceptance.decided);
    this.#apply();
    if (this.isServing) this.#state.answerSyncs();
  }

  // Reconfiguration.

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
    this.#apply(); // whoever asked for it is answered before the role may end
    this.#succession.reconfigure(zxid, config, designated);
    this.#succession.leaveWhenDone(this.#acceptance.durable);
  }

  /** The leader wants no more requests, or has ended its term. */
  #handOver(packet: QuorumPacket): void {
    this.#expect('serving', 'handOver');
    const over = readHandOver(packet.data);
    if (over === undefined) {
      this.isEnding = true;
      this.#parts.app.hold();
      return this.#link.handOver();
    }
    this.#apply();
    this.#parts.app.handedOver(over, this.#discovery.epoch);
    this.#succession.name(this.#known.history.last, over.successor);
    this.#succession.leaveWhenDone(this.#acceptance.durable);
  }

  turn(): void {
    // It proposes nothing.
  }

  get deadline(): number {
    return Math.min(this.#deadline, this.#dial.deadline, this.#state.deadline);
  }

  tick(): void {
    const { now } = this.#known;
    if (now >= this.#deadline && !this.#intake.isBusy)
      return this.#parts.term.leave(`nothing heard from the leader (server ${this.leader}) in time (${this.phase})`);
    this.#dial.tick();
    this.#leaveIfWrong(this.#state.overdue());
  }

  flush(): void {
    this.#link.flush(this.#parts.disk.durable);
  }

  end(): void {
    this.flush();
    const wasReached = this.phase !== 'connecting' && !this.sync.isKeptOut;
    if (!this.#hasServed) this.#parts.term.didNotLead(this.leader, wasReached, this.#known.now - this.#since);
    this.#link.close();
    this.#intake.end();
  }
}
