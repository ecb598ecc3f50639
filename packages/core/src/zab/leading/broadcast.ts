// Zab's broadcast phase on the leader. Each transaction is proposed to all synchronized followers and logged locally. A
// server acknowledges it once it is durable there, the leader included. When a quorum has acknowledged it and all
// earlier ones, it is committed, in zxid order.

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
import { isSyncedFollower } from './learner-progress.ts';
import type { LearnerProgress } from './learner-progress.ts';
import { PendingConfig } from './pending-config.ts';
import type { ReconfigRequest } from './reconfiguration.ts';
import { Streams } from './streams.ts';
import type { MemberState } from '../member-state.ts';
import { pendingBytesMax } from '../queue-limits.ts';
import type { RoleParts } from '../role-parts.ts';
import type { ZabDisk } from '../zab-disk.ts';
import type { Application, Proposer, RoleOwner } from '../zab.ts';

export class Broadcast implements Proposer {
  readonly #local: MemberState;
  readonly #disk: ZabDisk;
  readonly #node: RoleOwner;
  readonly #app: Application;
  readonly #learners: ReadonlyMap<number, LearnerProgress>;
  readonly epochStart: Zxid;
  readonly #streams: Streams;
  /** The last zxid proposed. The next two fields, the last traced and the last durable zxid, never exceed it. */
  #proposed: Zxid;
  #traced: Zxid;
  #ownAcked: Zxid;
  readonly #confirmations: Confirmations;
  readonly #pending: PendingConfig;
  /** Set when handling the current input has committed a proposal, so that `flush` sends the COMMITs at once. */
  #hasCommitted = false;
  /** Set once a reconfiguration designates another leader. Nothing is proposed or committed afterwards. */
  #isOver = false;

  constructor({ local, disk, node, app }: RoleParts, epoch: number, learners: ReadonlyMap<number, LearnerProgress>) {
    this.#local = local;
    this.#disk = disk;
    this.#node = node;
    this.#app = app;
    this.#learners = learners;
    this.epochStart = epochStart(epoch);
    this.#streams = new Streams(local, learners, disk);
    this.#pending = new PendingConfig(local, learners);
    this.#confirmations = new Confirmations(local, this.epochStart);
    this.#proposed = this.#traced = this.#ownAcked = this.epochStart;
  }

  get lastProposed(): Zxid {
    return this.#proposed;
  }

  get hasQuorum(): boolean {
    const { options, quorums } = this.#local;
    return quorums.isQuorum((sid) => sid === options.sid || isSyncedFollower(this.#learners, sid));
  }

  /** The last proposal that a quorum has acknowledged. Its commit may still wait for the local log. */
  get lastAcknowledged(): Zxid {
    return this.#highest((has) => this.#local.quorums.isQuorum(has), false);
  }

  get pendingSyncs(): number {
    return this.#confirmations.count;
  }

  // Proposing transactions.

  begin(zxid: Zxid): JuteWriter {
    invariant(zxid === nextZxid(this.#proposed), 'proposal zxids have no gap', { zxid, last: this.#proposed });
    invariant(!this.#isOver, 'a leader that has named its successor proposes nothing', { zxid });
    return this.#disk.batches.log(zxid);
  }

  end(zxid: Zxid, payload: Uint8Array): number {
    this.#proposed = zxid;
    this.#local.history.append({ zxid, payload });
    this.#local.stats.proposed(payload.length);
    if (this.#pending.proposed === undefined) this.#streams.propose(zxid, payload);
    this.#node.requestTurn();
    return payload.length;
  }

  plan(request: ReconfigRequest, expectedVersion: bigint, zxid: Zxid): EnsembleConfig | number {
    return this.#pending.plan(request, expectedVersion, zxid);
  }

  /** From the proposal `zxid` on, a commit needs quorums of both the current configuration and `config`. */
  reconfigure(zxid: Zxid, config: EnsembleConfig): void {
    this.#pending.propose(zxid, config);
    this.#node.configuration.propose(config);
  }

  /**
   * The last proposal sent to followers. Proposals after a reconfig are held until it commits. Otherwise a joining
   * voter, which cannot lead yet, could be ahead of all servers that can, and none could lead after a power failure.
   */
  get #sent(): Zxid {
    return this.#pending.proposed?.zxid ?? this.#proposed;
  }

  turn(): void {
    const { now, options } = this.#local;
    if (this.#traced < this.#proposed) this.#local.traced('proposed', options.sid, this.#traced, this.#proposed);
    this.#traced = this.#proposed;
    for (const learner of this.#learners.values()) {
      if (!learner.isForwarded || learner.isObserver || learner.awaitedZxid > learner.acked) continue;
      learner.awaitedZxid = this.#sent;
      learner.awaitedSince = now;
    }
    if (this.#confirmations.isPingWanted) this.ping();
    this.#streams.advance();
  }

  // Counting ACKs of proposals.

  /** The leader's own ACK: its log is durable up to `zxid`. */
  accepted(zxid: Zxid): void {
    invariant(zxid <= this.#proposed, 'only proposed zxids become durable', { zxid, last: this.#proposed });
    if (zxid <= this.#ownAcked) return;
    this.#local.traced('accepted', this.#local.options.sid, this.#ownAcked, zxid);
    this.#ownAcked = zxid;
    this.tryCommit();
  }

  /** Records a follower's ACK. ACKs arrive in order, so each implies all earlier ones. */
  acknowledged(learner: LearnerProgress, zxid: Zxid): void {
    if (zxid <= learner.acked || zxid > this.#proposed) return;
    learner.acked = zxid;
    if (zxid < learner.awaitedZxid) learner.awaitedSince = this.#local.now;
  }

  // Committing proposals that a quorum has acknowledged.

  tryCommit(): void {
    const { history } = this.#local;
    if (this.#isOver) return;
    traceAccepted(this.#local, this.#learners);
    for (let target = this.#committable(); target > history.committed; target = this.#committable()) {
      const pending = this.#pending.proposed;
      // Stop at a reconfig, because it changes the quorum for later proposals.
      const end = this.#confirmations.before(pending !== undefined && target >= pending.zxid ? pending.zxid : target);
      // Read the payload first: committing may trim it from the history.
      const txn = end === pending?.zxid ? history.at(history.indexAfter(end) - 1)!.payload : undefined;
      this.#commit(end);
      if (pending === undefined || txn === undefined) continue;
      this.#pending.committed();
      this.#activate(pending.zxid, pending.config, txn);
      if (this.#isOver) return;
    }
    this.#confirmations.answer();
  }

  /** The last proposal acknowledged by all the quorums that it needs. */
  #committable(): Zxid {
    const { history, quorums } = this.#local;
    const pending = this.#pending.proposed;
    if (pending === undefined) return this.#highest((has) => quorums.isQuorum(has));
    const old = this.#highest((has) => quorums.committed.isQuorum(has));
    if (old < pending.zxid) return old;
    const both = this.#highest((has) => quorums.isQuorum(has));
    return both >= pending.zxid
      ? both
      : (Math.max(history.committed, history.floor((pending.zxid - 1) as Zxid)) as Zxid);
  }

  /** The highest zxid that a quorum has acknowledged. */
  #highest(isQuorum: (has: (sid: number) => boolean) => boolean, needsOwnAck = this.#mustWaitForOwnLog): Zxid {
    let highest = this.#local.history.committed;
    const consider = (mark: Zxid): void => {
      // The start of the epoch is not a proposal.
      if (mark <= highest || mark <= this.epochStart) return;
      if (isQuorum((sid) => this.#ackedBy(sid) >= mark)) highest = mark;
    };
    consider(this.#ownAcked);
    if (needsOwnAck) return highest;
    for (const learner of this.#learners.values()) consider(learner.acked);
    return highest;
  }

  /** Back pressure from the leader's disk: delayed commits slow the clients of all members. A handover admits none. */
  get #mustWaitForOwnLog(): boolean {
    return this.#disk.batches.pendingBytes > pendingBytesMax(this.#local.options) && !this.#app.isHandingOver;
  }

  #ackedBy(sid: number): number {
    if (sid === this.#local.options.sid) return this.#ownAcked;
    for (const learner of this.#learners.values()) if (learner.sid === sid && learner.hasHistory) return learner.acked;
    return -1;
  }

  #commit(to: Zxid): void {
    const { history, options } = this.#local;
    const from = history.committed;
    invariant(to > from && to <= this.#sent, 'a leader commits only what it has sent, and only once');
    const { hasObservers } = this.#streams;
    const pending = this.#pending.proposed?.zxid;
    for (let i = history.indexAfter(from); i < history.length; i++) {
      const zxid = history.zxidAt(i);
      if (zxid > to) break;
      if (zxid === pending) continue; // sent as COMMITANDACTIVATE
      this.#streams.commit(zxid, hasObservers ? history.at(i)!.payload : undefined);
    }
    history.commit(to);
    this.#hasCommitted = true;
    this.#local.traced('decided', options.sid, from, to);
    this.#app.committed(to);
    invariant(this.#app.applied === to, 'a leader has applied exactly what it has committed');
    history.trim(this.#needed());
  }

  /** Entries after this zxid must stay in memory: they are uncommitted, or a synchronizing learner needs them. */
  #needed(): Zxid {
    let needed = this.#local.history.committed;
    for (const learner of this.#learners.values())
      if (learner.state === 'sending' && learner.cursor < needed) needed = learner.cursor;
    return needed;
  }

  // Activating a committed reconfiguration.

  #activate(zxid: Zxid, config: EnsembleConfig, txn: Uint8Array): void {
    const designated = this.#pending.designate(config);
    this.#streams.activate(zxid, txn, designated);
    this.#streams.flush();
    this.#node.activate(config);
    if (designated === this.#local.options.sid) return this.#proposeFrom(zxid);
    this.#isOver = true;
    this.#node.leave(`server ${designated} leads from now on`, undefined, 'info');
  }

  /** Sends the proposals that were held until the reconfig committed. */
  #proposeFrom(committed: Zxid): void {
    const { history } = this.#local;
    for (let i = history.indexAfter(committed); i < history.length; i++) {
      const { zxid, payload } = history.at(i)!;
      this.#streams.propose(zxid, payload);
    }
  }

  // Confirming leadership for sync requests, and pinging learners.

  confirm(done: () => void): void {
    this.#confirmations.ask(this.#proposed, done);
    this.#node.requestTurn();
  }

  answerSync(learner: LearnerProgress): void {
    this.sendTo(learner, (out) => writePacket(out, packetTypes.sync, 0 as Zxid));
  }

  moved(session: SessionId, from: number): void {
    for (const learner of this.#learners.values()) {
      if (learner.sid !== from || learner.software !== 'corral' || learner.state !== 'serving') continue;
      this.sendTo(learner, (out) => writeMoved(out, session));
    }
  }

  /** Pings the learners past UPTODATE only: replies are matched by count, and Apache learners send none earlier. */
  ping(): void {
    const answers = new Map<LearnerProgress, number>();
    this.#streams.tidy();
    for (const learner of this.#learners.values()) {
      if (learner.isForwarded) measureQueue(this.#local, learner);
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

  // Sending packets to learners.

  /** Writes a packet for one learner, ordered after everything broadcast so far. */
  sendTo(learner: LearnerProgress, write: (out: JuteWriter) => void): void {
    if (learner.isGone) return;
    if (learner.isForwarded) this.flushStreams();
    write(learner.out);
  }

  /** Prepares a synchronized learner for the broadcast. A follower is sent the outstanding proposals. */
  joins(learner: LearnerProgress): void {
    const { history } = this.#local;
    const { cursor } = learner;
    invariant(cursor >= history.base, 'a new learner needs no evicted proposal', { cursor, base: history.base });
    this.flushStreams();
    if (learner.isObserver) return;
    for (let i = history.indexAfter(learner.cursor); i < history.length; i++) {
      const { zxid, payload } = history.at(i)!;
      if (zxid > this.#sent) break;
      writePacket(learner.out, packetTypes.proposal, zxid, payload);
    }
  }

  flushStreams(): void {
    this.#streams.flush();
  }

  /** Sends what is left, before the connections close. */
  finish(bytesMax: number): void {
    this.#streams.finish(bytesMax);
  }

  /** Sends commits and unicast packets after each input. Proposals are batched until the next event loop turn. */
  flush(): void {
    if (this.#hasCommitted) this.flushStreams();
    this.#hasCommitted = false;
    for (const learner of this.#learners.values()) learner.flush(this.#disk.durable);
  }
}

function measureQueue({ now, stats }: MemberState, learner: LearnerProgress): void {
  const { backlog } = learner.queue;
  learner.queuedSince = backlog === 0 ? Infinity : Math.min(learner.queuedSince, now);
  stats.probe.measured?.('learner_handler_qp_size', backlog, String(learner.sid));
  stats.probe.measured?.('learner_handler_qp_time_ms', Math.max(0, now - learner.queuedSince), String(learner.sid));
}

/** Records each learner's new ACKs in the trace as one range. */
function traceAccepted(local: MemberState, learners: ReadonlyMap<number, LearnerProgress>): void {
  for (const learner of learners.values()) {
    if (learner.acked <= learner.traced) continue;
    local.traced('accepted', learner.sid, learner.traced, learner.acked);
    learner.traced = learner.acked;
  }
}

function writeMoved(out: JuteWriter, session: SessionId): void {
  const frame = beginPacket(out, packetTypes.moved, zxidNone);
  writeRevalidateReply(out, { session, valid: false });
  endPacket(out, frame);
}
