// Leading, from a won election to the loss of the quorum. Discovery (leader-discovery.ts) fixes a new epoch,
// synchronisation (synchroniser.ts) brings a quorum to this server's history, broadcast orders what comes after. Learners
// that arrive later go through the same steps. Here are the connections, the packets and the time limits.

import { ProtocolError, counterOf, packetNames, packetTypes, zxidNone } from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import type { PeerLink } from '../../contract/effects.ts';
import { invariant } from '../../base/invariant.ts';
import { serverList } from '../election/obstacles.ts';
import { Admission } from './admission.ts';
import type { Broadcast } from './broadcast.ts';
import { HandOver } from './handover.ts';
import { LeaderDiscovery } from './leader-discovery.ts';
import type { Leading } from './leading.ts';
import { tellLost } from './learner-log.ts';
import { LearnerProgress } from './learner-progress.ts';
import { LearnerRequests } from './learner-requests.ts';
import { Pace } from './learner-rate-limit.ts';
import { Synchroniser } from './synchronizer.ts';
import type { Known } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Role } from '../zab.ts';

/** Bytes a learner may leave unread; each proposal and every commit is among them. */
const backlogMax = 64 << 20;

type Handler = (leader: Leader, learner: LearnerProgress, packet: QuorumPacket) => void;

export class Leader implements Role, Leading {
  readonly kind = 'leading';
  readonly known: Known;
  readonly #parts: RoleParts;
  readonly #learners = new Map<number, LearnerProgress>();
  readonly #admission: Admission;
  readonly #discovery: LeaderDiscovery;
  readonly #synchroniser: Synchroniser;
  readonly #requests: LearnerRequests;
  readonly #pace: Pace;
  /** Learners that get more of the history in the next turn. */
  readonly #hungry = new Set<LearnerProgress>();
  /** The phase under way must be over by then. */
  #phaseDeadline: number;
  #nextPing = Infinity;
  #nextCheck = Infinity;
  #handOver: HandOver | undefined;

  constructor(parts: RoleParts) {
    const { known, term } = parts;
    this.known = known;
    this.#parts = parts;
    this.#phaseDeadline = known.now + known.options.initLimitMs;
    this.#requests = new LearnerRequests(parts, this);
    this.#pace = new Pace(() => term.requestTurn());
    const synchroniser = new Synchroniser(parts, this, () => this.#established());
    this.#synchroniser = synchroniser;
    this.#discovery = new LeaderDiscovery(parts, this, {
      promised: (epoch) => synchroniser.begin(epoch),
      joined: (learner) => synchroniser.synchronise(learner),
    });
    this.#admission = new Admission(this, (learner, greeting) => this.#discovery.greeting(learner, greeting));
  }

  start(): void {
    this.#discovery.start();
  }

  get isServing(): boolean {
    return this.#synchroniser.isEstablished;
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

  /** From synchronisation on. */
  get #broadcast(): Broadcast | undefined {
    return this.#synchroniser.broadcast;
  }

  // Connections.

  opened(connection: number, link: PeerLink): void {
    invariant(!this.#learners.has(connection), 'a connection is opened once', { connection });
    const { now } = this.known;
    this.#admission.makeRoom();
    this.#learners.set(connection, new LearnerProgress(connection, link, now, now + this.#admission.greetingMs));
  }

  received(connection: number, bytes: Uint8Array, start: number, end: number): void {
    const learner = this.#learners.get(connection);
    if (learner === undefined || learner.isGone) return;
    if (learner.isPostponed) return learner.kept.raw(bytes.subarray(start, end));
    this.#pace.came(learner, end - start);
    this.#hear(learner, bytes, start, end);
  }

  #hear(learner: LearnerProgress, bytes: Uint8Array, start: number, end: number): void {
    try {
      learner.push(bytes, start, end);
      let isOver = this.#pace.isOver(learner);
      for (let packet = learner.reader.next(); packet !== undefined; packet = learner.reader.next()) {
        this.#packet(learner, packet);
        if (learner.isGone) return;
        isOver = this.#pace.handled(learner, packet);
        if (!isOver) continue;
        learner.kept.raw(learner.reader.takeRest());
        break;
      }
      if (isOver) this.#pace.postpone(learner);
      this.#admission.boundUnfinished(learner);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      return this.drop(learner, error.message);
    }
    this.#broadcast?.decide();
  }

  /** Hears the rest of those that have said much. */
  #goOn(): void {
    for (const learner of this.#pace.turn()) {
      learner.isPostponed = false;
      if (learner.isGone) continue;
      learner.link.resume();
      const bytes = learner.kept.detach(0);
      this.#hear(learner, bytes, 0, bytes.length);
    }
  }

  drained(connection: number): void {
    const learner = this.#learners.get(connection);
    if (learner?.state !== 'sending') return;
    // Not at once: a fast network drains again before the host's loop has turned, and nobody else would be heard.
    this.#hungry.add(learner);
    this.#parts.term.requestTurn();
  }

  closed(connection: number): void {
    const learner = this.#learners.get(connection);
    if (learner === undefined) return;
    this.#learners.delete(connection);
    if (!learner.isGone) tellLost(this.known, learner, 'it has closed the connection');
    this.#forget(learner);
  }

  dialFailed(): void {
    // A leader dials nobody.
  }

  drop(learner: LearnerProgress, reason: string): void {
    if (learner.isGone) return;
    tellLost(this.known, learner, reason);
    learner.flush(this.#parts.disk.durable);
    this.#forget(learner);
    learner.link.close();
  }

  #forget(learner: LearnerProgress): void {
    if (learner.isGone) return;
    learner.state = 'gone';
    learner.hasHistory = false;
    learner.snapshot?.abandon();
    learner.snapshot = undefined;
    if (!this.isServing) this.#discovery.lost(learner);
    this.#admission.gone(learner);
  }

  // Packets.

  static readonly #handlers = new Map<number, Handler>([
    [packetTypes.followerInfo, (leader, learner, packet) => leader.#admission.greeted(learner, packet, false)],
    [packetTypes.observerInfo, (leader, learner, packet) => leader.#admission.greeted(learner, packet, true)],
    [packetTypes.ackEpoch, (leader, learner, packet) => leader.#discovery.ackEpoch(learner, packet)],
    [packetTypes.ack, (leader, learner, packet) => leader.#ack(learner, packet.zxid)],
    [packetTypes.ping, (leader, learner, packet) => leader.#pong(learner, packet)],
    [packetTypes.request, (leader, learner, packet) => leader.#requests.request(learner, packet, leader.#broadcast)],
    [
      packetTypes.revalidate,
      (leader, learner, packet) => leader.#requests.revalidate(learner, packet, leader.#broadcast),
    ],
    [packetTypes.handOver, (leader, learner) => leader.#handOver?.answered(learner)],
    [packetTypes.differs, (leader, learner, packet) => leader.#requests.differs(learner, packet.zxid)],
  ]);

  #packet(learner: LearnerProgress, packet: QuorumPacket): void {
    const { now, options } = this.known;
    const isGreeting = packet.type === packetTypes.followerInfo || packet.type === packetTypes.observerInfo;
    if (learner.state === 'waiting' || (learner.state === 'greeting') !== isGreeting)
      throw new ProtocolError(`unexpected ${packetNames.get(packet.type) ?? packet.type} (${learner.state})`);
    this.#admission.heard(learner);
    learner.deadline = now + (learner.isForwarded && learner.hasHistory ? options.syncLimitMs : options.initLimitMs);
    Leader.#handlers.get(packet.type)?.(this, learner, packet);
  }

  #ack(learner: LearnerProgress, zxid: Zxid): void {
    const { hasHistory } = learner;
    this.#synchroniser.acknowledged(learner, zxid);
    if (hasHistory || !learner.hasHistory) return;
    this.#admission.settle(learner);
    this.known.claims.isIn(learner.sid);
  }

  // Broadcast.

  accepted(zxid: Zxid): void {
    this.#broadcast?.accepted(zxid);
  }

  turn(): void {
    this.#goOn();
    for (const learner of this.#hungry)
      if (this.#hungry.delete(learner) && !learner.isGone) this.#synchroniser.feed(learner);
    this.#broadcast?.turn();
    if (this.isServing && counterOf(this.#synchroniser.lastProposed) >= this.known.options.counterMax)
      this.#parts.app.beginHandOver('the counter of this epoch is nearly used up; the next epoch starts anew');
  }

  #pong(learner: LearnerProgress, packet: QuorumPacket): void {
    this.#requests.touches(packet);
    if (packet.zxid !== zxidNone) this.#broadcast?.ponged(learner);
  }

  // Handing over.

  /** Begins to hand over; undefined when this server does not lead yet. */
  handOver(): HandOver | undefined {
    if (!this.isServing) return undefined;
    return (this.#handOver ??= new HandOver(this.known, this.#broadcast!, this.#learners.values()));
  }

  // Time.

  restartClock(): void {
    this.#phaseDeadline = this.known.now + this.known.options.initLimitMs;
  }

  #established(): void {
    const { now, options } = this.known;
    this.#phaseDeadline = Infinity;
    this.#nextPing = now + options.tickMs / 2;
    this.#nextCheck = now + options.tickMs;
  }

  get deadline(): number {
    let deadline = Math.min(this.#phaseDeadline, this.#nextPing, this.#nextCheck, this.#admission.deadline);
    for (const learner of this.#learners.values()) deadline = Math.min(deadline, learner.deadline);
    return deadline;
  }

  tick(): void {
    const { now, options } = this.known;
    if (now >= this.#phaseDeadline) {
      this.known.claims.adopt(this.known.epochs.accepted);
      const uncounted = uncountedBy(this);
      const why = uncounted.length === 0 ? '' : `; connected without a vote: ${serverList(uncounted)}`;
      return this.#parts.term.leave(`no quorum of followers within ${options.initLimitMs} ms (${this.phase})${why}`);
    }
    this.#dropLate();
    this.#admission.tick();
    if (!this.isServing) return;
    if (now >= this.#nextPing) {
      this.#nextPing = now + options.tickMs / 2;
      this.#broadcast!.ping();
    }
    if (now < this.#nextCheck) return;
    this.#nextCheck = now + options.tickMs;
    const reason = this.#broadcast!.whyNothingIsDecided;
    if (reason !== undefined) return this.#parts.term.leave(reason);
    this.#letIn();
  }

  /** A member that cannot follow in this epoch may in the next one. */
  #letIn(): void {
    const { known } = this;
    const sid = known.claims.due(known.now, (member) => this.#parts.term.election.lookedAt(member));
    if (sid === undefined) return;
    known.stats.disloyalVoters++;
    known.claims.granted(known.now);
    known.claims.adopt(known.epochs.accepted);
    this.#parts.app.beginHandOver(`server ${sid} has promised a later epoch and waits: the next epoch takes it in`);
  }

  #dropLate(): void {
    const { now, options } = this.known;
    for (const learner of [...this.#learners.values()]) {
      if (learner.isGone || (this.isServing && this.#synchroniser.turnsAway(learner))) continue;
      if (learner.link.backlog > backlogMax && learner.state !== 'sending')
        this.drop(learner, 'it does not read what it is sent');
      else if (now >= learner.deadline) this.drop(learner, `silent for too long (${learner.state})`);
      else if (learner.hasHistory && learner.owes > learner.acked && now - learner.owesSince > options.syncLimitMs)
        this.drop(learner, 'it does not acknowledge proposals in time');
    }
  }

  flush(): void {
    if (this.#broadcast !== undefined) return this.#broadcast.flush();
    for (const learner of this.#learners.values()) learner.flush(this.#parts.disk.durable);
  }

  end(): void {
    // Decisions go out before the end: a follower answers its clients before it hears that this leader has gone.
    this.#broadcast?.flushStreams();
    for (const learner of this.#learners.values()) {
      if (learner.isGone) continue;
      learner.flush(this.#parts.disk.durable);
      this.#forget(learner);
      learner.link.close();
    }
    this.#learners.clear();
  }
}

/** Voters that have acknowledged the epoch without a last zxid, which discovery does not count. */
export const uncountedBy = ({ learners, known }: Leader): number[] =>
  [...learners.values()]
    .filter(
      ({ sid, state, lastZxid }) => state === 'acknowledged' && lastZxid === zxidNone && known.quorums.isVoter(sid),
    )
    .map(({ sid }) => sid);
