// Broadcast, the leader's side, in three steps. Prepare: a transaction is proposed to every learner that has the history,
// and logged here. Accept: a server acknowledges it once it is durable there; this one counts like any other. Decide: when
// a quorum has accepted it and everything before it, it is committed, everywhere in the same order.

import {
  beginPacket,
  endPacket,
  nextZxid,
  packetTypes,
  writePacket,
  writeRevalidateReply,
  zxidNone,
} from '@corral/protocol';
import type { EnsembleConfig, JuteWriter, SessionId, Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import { epochStart } from '../history.ts';
import { Confirmations } from './confirmations.ts';
import { isFollowed } from './learner-progress.ts';
import type { LearnerProgress } from './learner-progress.ts';
import { PendingConfig } from './pending-config.ts';
import type { ReconfigRequest } from './reconfiguration.ts';
import { Streams } from './streams.ts';
import type { Known } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { ZabDisk } from '../zab-disk.ts';
import type { Application, Ordering, Term } from '../zab.ts';

export class Broadcast implements Ordering {
  readonly #known: Known;
  readonly #disk: ZabDisk;
  readonly #term: Term;
  readonly #app: Application;
  readonly #learners: ReadonlyMap<number, LearnerProgress>;
  readonly epochStart: Zxid;
  readonly #streams: Streams;
  /** Last proposal of this epoch, and the last that was reported to the trace. */
  #proposed: Zxid;
  #traced: Zxid;
  #ownAcked: Zxid;
  /** The proposal that this server's own disk is to confirm, and since when. */
  #owes: Zxid;
  #owesSince = Infinity;
  readonly #confirmations: Confirmations;
  readonly #pending: PendingConfig;
  /** In the step under way. */
  #hasDecided = false;
  /** Nothing is decided any more: another server was designated to lead. */
  #isOver = false;

  constructor({ known, disk, term, app }: RoleParts, epoch: number, learners: ReadonlyMap<number, LearnerProgress>) {
    this.#known = known;
    this.#disk = disk;
    this.#term = term;
    this.#app = app;
    this.#learners = learners;
    this.epochStart = epochStart(epoch);
    this.#streams = new Streams(learners, disk);
    this.#pending = new PendingConfig(known, learners);
    this.#confirmations = new Confirmations(known, this.epochStart);
    this.#proposed = this.#traced = this.#ownAcked = this.#owes = this.epochStart;
  }

  get lastProposed(): Zxid {
    return this.#proposed;
  }

  /**
   * The reason why this leader cannot have anything decided. It accepts proposals like its learners: when its disk does not
   * confirm them in time, it must not hinder a majority that can do without it.
   */
  get whyNothingIsDecided(): string | undefined {
    const { now, options, quorums } = this.#known;
    const isLate = this.#owes > this.#ownAcked && now - this.#owesSince > options.syncLimitMs;
    const counts = !isLate || !quorums.isQuorum((sid) => sid !== options.sid);
    if (quorums.isQuorum((sid) => (sid === options.sid ? counts : isFollowed(this.#learners, sid)))) return undefined;
    return counts ? 'no quorum of followers is connected any more' : 'the disk here does not confirm in time';
  }

  get pendingSyncs(): number {
    return this.#confirmations.count;
  }

  // Prepare.

  begin(zxid: Zxid): JuteWriter {
    invariant(zxid === nextZxid(this.#proposed), 'proposals follow each other', { zxid, last: this.#proposed });
    invariant(!this.#isOver, 'a leader that has named its successor proposes nothing', { zxid });
    return this.#disk.batches.log(zxid);
  }

  end(zxid: Zxid, payload: Uint8Array): number {
    this.#proposed = zxid;
    this.#known.history.append({ zxid, payload });
    this.#known.stats.proposed(payload.length);
    if (this.#pending.proposed === undefined) this.#streams.propose(zxid, payload);
    this.#term.requestTurn();
    return payload.length;
  }

  plan(request: ReconfigRequest, expectedVersion: bigint, zxid: Zxid): EnsembleConfig | number {
    return this.#pending.plan(request, expectedVersion, zxid);
  }

  /** From the proposal `zxid` on, decisions need quorums of the present configuration and of this one. */
  reconfigure(zxid: Zxid, config: EnsembleConfig): void {
    this.#pending.propose(zxid, config);
    this.#term.configuration.propose(config);
  }

  /**
   * The last proposal that others have. Nothing follows a configuration before that is decided: a voter to be, which cannot
   * lead yet, would know more than all that can, and after a loss of power nobody could.
   */
  get #sent(): Zxid {
    return this.#pending.proposed?.zxid ?? this.#proposed;
  }

  turn(): void {
    const { now, options } = this.#known;
    if (this.#traced < this.#proposed) this.#known.traced('proposed', options.sid, this.#traced, this.#proposed);
    this.#traced = this.#proposed;
    if (this.#owes <= this.#ownAcked) {
      this.#owes = this.#proposed;
      this.#owesSince = now;
    }
    for (const learner of this.#learners.values()) {
      if (!learner.isForwarded || learner.isObserver || learner.owes > learner.acked) continue;
      learner.owes = this.#sent;
      learner.owesSince = now;
    }
    if (this.#confirmations.isPingWanted) this.ping();
    this.flushStreams();
  }

  // Accept.

  /** This server has everything up to zxid durably. */
  accepted(zxid: Zxid): void {
    invariant(zxid <= this.#proposed, 'no disk has more than was proposed', { zxid, last: this.#proposed });
    if (zxid <= this.#ownAcked) return;
    this.#known.traced('accepted', this.#known.options.sid, this.#ownAcked, zxid);
    this.#ownAcked = zxid;
    if (zxid < this.#owes) this.#owesSince = this.#known.now;
    this.decide();
  }

  /** A learner has. Acknowledgements of one connection arrive in order, so each stands for all before it. */
  acknowledged(learner: LearnerProgress, zxid: Zxid): void {
    if (zxid <= learner.acked || zxid > this.#proposed) return;
    learner.acked = zxid;
    if (zxid < learner.owes) learner.owesSince = this.#known.now;
  }

  // Decide.

  decide(): void {
    const { history } = this.#known;
    if (this.#isOver) return;
    traceAccepted(this.#known, this.#learners);
    for (let target = this.#decidable(); target > history.committed; target = this.#decidable()) {
      const pending = this.#pending.proposed;
      // A new configuration changes who decides what follows it.
      const end = this.#confirmations.before(pending !== undefined && target >= pending.zxid ? pending.zxid : target);
      // Decided proposals may be forgotten at once.
      const txn = end === pending?.zxid ? history.at(history.indexAfter(end) - 1)!.payload : undefined;
      this.#commit(end);
      if (pending === undefined || txn === undefined) continue;
      this.#pending.decided();
      this.#activate(pending.zxid, pending.config, txn);
      if (this.#isOver) return;
    }
    this.#confirmations.answer();
  }

  /** The last proposal that the quorums have accepted. */
  #decidable(): Zxid {
    const { history, quorums } = this.#known;
    const pending = this.#pending.proposed;
    if (pending === undefined) return this.#highest((has) => quorums.isQuorum(has));
    const old = this.#highest((has) => quorums.committed.isQuorum(has));
    if (old < pending.zxid) return old;
    const both = this.#highest((has) => quorums.isQuorum(has));
    return both >= pending.zxid
      ? both
      : (Math.max(history.committed, history.floor((pending.zxid - 1) as Zxid)) as Zxid);
  }

  /** The highest zxid that a quorum has accepted. */
  #highest(isQuorum: (has: (sid: number) => boolean) => boolean): Zxid {
    const { committed } = this.#known.history;
    const marks = [this.#ownAcked];
    for (const learner of this.#learners.values()) if (learner.acked > committed) marks.push(learner.acked);
    marks.sort((a, b) => b - a);
    for (const mark of marks) {
      // Where the epoch begins is a place, not a proposal.
      if (mark <= committed || mark <= this.epochStart) break;
      if (isQuorum((sid) => this.#ackedBy(sid) >= mark)) return mark;
    }
    return committed;
  }

  #ackedBy(sid: number): number {
    if (sid === this.#known.options.sid) return this.#ownAcked;
    for (const learner of this.#learners.values()) if (learner.sid === sid && learner.hasHistory) return learner.acked;
    return -1;
  }

  #commit(to: Zxid): void {
    const { history, options } = this.#known;
    const from = history.committed;
    invariant(to > from && to <= this.#sent, 'a leader commits only what it has sent, and only once');
    const { hasObservers } = this.#streams;
    const pending = this.#pending.proposed?.zxid;
    for (let i = history.indexAfter(from); i < history.length; i++) {
      const entry = history.at(i)!;
      if (entry.zxid > to) break;
      if (entry.zxid === pending) continue; // goes out with its own packet
      this.#streams.commit(entry, hasObservers);
    }
    history.decide(to);
    this.#hasDecided = true;
    this.#known.traced('decided', options.sid, from, to);
    this.#app.decided(to);
    invariant(this.#app.applied === to, 'a leader has applied exactly what it has committed');
    history.trim(this.#needed());
  }

  /** Entries behind this one are still to be sent to somebody. */
  #needed(): Zxid {
    let needed = this.#known.history.committed;
    for (const learner of this.#learners.values())
      if (learner.state === 'sending' && learner.cursor < needed) needed = learner.cursor;
    return needed;
  }

  // Reconfiguration.

  #activate(zxid: Zxid, config: EnsembleConfig, txn: Uint8Array): void {
    const designated = this.#pending.designate(config);
    this.#streams.activate(zxid, txn, designated);
    this.#streams.flush();
    this.#term.activate(config);
    if (designated === this.#known.options.sid) return this.#proposeFrom(zxid);
    this.#isOver = true;
    this.#term.leave(`server ${designated} leads from now on`, undefined, 'info');
  }

  /** Sends the proposals that had to wait for a decision. */
  #proposeFrom(decided: Zxid): void {
    const { history } = this.#known;
    for (let i = history.indexAfter(decided); i < history.length; i++) {
      const { zxid, payload } = history.at(i)!;
      this.#streams.propose(zxid, payload);
    }
  }

  // Leadership confirmed: sync.

  confirm(done: () => void): void {
    this.#confirmations.ask(this.#proposed, done);
    this.#term.requestTurn();
  }

  answerSync(learner: LearnerProgress): void {
    this.sendTo(learner, (out) => writePacket(out, packetTypes.sync, 0 as Zxid));
  }

  moved(session: SessionId, from: number): void {
    for (const learner of this.#learners.values()) {
      if (learner.sid !== from || learner.make !== 'corral' || learner.state !== 'serving') continue;
      this.sendTo(learner, (out) => writeMoved(out, session));
    }
  }

  /** Pings the learners that serve. Answers are matched by counting, and Apache's learners give none before UPTODATE. */
  ping(): void {
    const answers = new Map<LearnerProgress, number>();
    this.flushStreams();
    for (const learner of this.#learners.values()) {
      if (learner.isForwarded) measureQueue(this.#known, learner);
      if (learner.state !== 'serving') continue;
      writePacket(learner.out, packetTypes.ping, this.#proposed);
      answers.set(learner, ++learner.pings);
    }
    this.#confirmations.pinged(answers);
  }

  ponged(learner: LearnerProgress): void {
    learner.pongs++;
    this.#confirmations.answer();
  }

  // Sending.

  /** Writes a packet for one learner, behind everything that was broadcast before. */
  sendTo(learner: LearnerProgress, write: (out: JuteWriter) => void): void {
    if (learner.isGone) return;
    if (learner.isForwarded) this.flushStreams();
    write(learner.out);
  }

  /** The history of a learner is complete from here on: the rest it gets with everybody. */
  joins(learner: LearnerProgress): void {
    const { history } = this.#known;
    const { cursor } = learner;
    invariant(cursor >= history.base, 'a learner that joins has missed nothing', { cursor, base: history.base });
    this.flushStreams();
    if (learner.isObserver) return;
    for (let i = history.indexAfter(learner.cursor); i < history.length; i++) {
      const { zxid, payload } = history.at(i)!;
      if (zxid > this.#sent) break;
      writePacket(learner.out, packetTypes.proposal, zxid, payload);
    }
  }

  /** Sends what was broadcast. */
  flushStreams(): void {
    this.#streams.flush();
  }

  /** Packets for one learner and decisions leave with the step. Proposals wait for the turn, to be sent together. */
  flush(): void {
    if (this.#hasDecided) this.flushStreams();
    this.#hasDecided = false;
    for (const learner of this.#learners.values()) learner.flush(this.#disk.durable);
  }
}

function measureQueue({ now, stats }: Known, learner: LearnerProgress): void {
  const { backlog } = learner.link;
  learner.queuedSince = backlog === 0 ? Infinity : Math.min(learner.queuedSince, now);
  stats.probe.measured?.('learner_handler_qp_size', backlog, String(learner.sid));
  stats.probe.measured?.('learner_handler_qp_time_ms', Math.max(0, now - learner.queuedSince), String(learner.sid));
}

/** Acknowledgements come one by one and are remembered as they arrived: many at once. */
function traceAccepted(known: Known, learners: ReadonlyMap<number, LearnerProgress>): void {
  for (const learner of learners.values()) {
    if (learner.acked <= learner.traced) continue;
    known.traced('accepted', learner.sid, learner.traced, learner.acked);
    learner.traced = learner.acked;
  }
}

function writeMoved(out: JuteWriter, session: SessionId): void {
  const frame = beginPacket(out, packetTypes.moved, zxidNone);
  writeRevalidateReply(out, { session, valid: false });
  endPacket(out, frame);
}
