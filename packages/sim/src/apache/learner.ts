// The simulated Apache follower and observer. An unexpected packet is fatal during discovery, and ignored later.

import type { IncomingSnapshot, PeerLink, Role } from '@corral/core';
import {
  epochOf,
  learnerProtocolVersion,
  packetNames,
  readRevalidateReply,
  writeLearnerInfo,
  writeTouches,
  zxidNone,
  zxidOf,
  zxidZero,
} from '@corral/protocol';
import type { PacketName, QuorumPacket, Zxid } from '@corral/protocol';
import { hex } from '../ghost/ghost.ts';
import { Following } from './following.ts';
import { QuorumLink } from './peer-link.ts';
import { rejectPacket } from './parts.ts';
import type { Parts } from './parts.ts';

type Stage = 'greeted' | 'promised' | 'history' | 'entered' | 'serving' | 'disk';

export class ApacheLearner implements Role {
  readonly kind: 'following' | 'observing';
  readonly #parts: Parts;
  readonly #leader: number;
  #dial = -1;
  #connection: number | undefined;
  /** Set once the connection to the leader is open. */
  #line!: QuorumLink;
  /** Processes proposals and commits. Set once DIFF, TRUNC or SNAP has been handled. */
  #following!: Following;
  #stage: Stage = 'greeted';
  #epochStart = zxidZero;
  #lastAtNewLeader = zxidZero;
  #incoming: { readonly snapshot: IncomingSnapshot; readonly zxid: Zxid } | undefined;
  deadline: number;

  constructor(parts: Parts, leader: number, kind: 'following' | 'observing') {
    this.#parts = parts;
    this.#leader = leader;
    this.kind = kind;
    this.deadline = parts.local.now + parts.local.options.initLimitMs;
  }

  get isServing(): boolean {
    return this.#stage === 'serving';
  }

  get #isLedByCorral(): boolean {
    return !this.#parts.ghost.apache.has(this.#leader);
  }

  start(): void {
    const { local, node } = this.#parts;
    const [{ host, quorumPort }] = local.quorums.member(this.#leader)!.addresses;
    this.#dial = node.dial([{ host, port: quorumPort }]);
  }

  opened(connection: number, link: PeerLink, dial: number | undefined): void {
    if (dial !== this.#dial) return link.close();
    const { options, epochs } = this.#parts.local;
    const info = { sid: options.sid, protocolVersion: learnerProtocolVersion, configVersion: zxidZero };
    const learnerInfo = this.kind === 'following' ? 'followerInfo' : 'observerInfo';
    this.#connection = connection;
    this.#line = new QuorumLink(link);
    this.#line.send(learnerInfo, zxidOf(epochs.accepted, 0), (out) => writeLearnerInfo(out, info));
  }

  received(connection: number, bytes: Uint8Array, start: number, end: number): void {
    if (connection !== this.#connection) return;
    this.#line.received(bytes, start, end);
    this.#read();
  }

  #read(): void {
    const { now, options } = this.#parts.local;
    while (this.#stage !== 'disk') {
      this.deadline = now + (this.isServing ? options.syncLimitMs : options.initLimitMs);
      if (this.#incoming !== undefined) return this.#readSnapshot(this.#incoming.snapshot, this.#incoming.zxid);
      const packet = this.#line.next();
      if (packet === undefined) return;
      const name = packetNames.get(packet.type);
      if (this.#stage === 'greeted') this.#promise(name, packet.zxid);
      else if (this.#stage === 'promised') this.#beginHistory(name, packet.zxid);
      else if (name === 'proposal' || name === 'commit' || name === 'inform') this.#transaction(name, packet);
      else if (this.isServing) this.#serve(name, packet);
      else if (name === 'newLeader') this.#newLeader();
      else if (name === 'upToDate') this.#upToDate();
    }
  }

  /** Pauses reading. Returns the disk callback that resumes it in stage `next`. */
  #afterDisk(next: Stage, then: () => void): () => void {
    this.#stage = 'disk';
    this.deadline = Infinity;
    return () => {
      this.#stage = next;
      then();
      this.#read();
    };
  }

  #promise(name: PacketName | undefined, zxid: Zxid): void {
    if (name !== 'leaderInfo') return rejectPacket(this.#parts, this.#leader, `${name} instead of LEADERINFO`);
    const { local, disk, node } = this.#parts;
    const { accepted, current } = local.epochs;
    const epoch = epochOf(zxid);
    if (epoch < accepted) return node.leave("this learner has accepted a later epoch than its leader's");
    const last = !local.vote.isHeld || local.replacement.uncut?.epoch === epoch ? zxidNone : local.history.last;
    const answer = (): void => this.#line.send('ackEpoch', last, (out) => out.int(epoch > accepted ? current : -1));
    this.#epochStart = zxid;
    this.#stage = 'promised';
    if (epoch === accepted) answer();
    else disk.writeEpoch('acceptedEpoch', epoch, this.#afterDisk('promised', answer));
  }

  #beginHistory(name: PacketName | undefined, zxid: Zxid): void {
    const { disk, app, ghost } = this.#parts;
    if (this.#isLedByCorral) ghost.markIfKnown(`${name} to Apache`);
    if (name === 'diff') disk.ensureSnapshot(this.#thenFollow());
    else if (name === 'trunc') disk.truncate(zxid, this.#thenFollow(zxid));
    else if (name === 'snap') this.#incoming = { snapshot: app.receiveSnapshot(), zxid };
    else rejectPacket(this.#parts, this.#leader, `${name} instead of DIFF, TRUNC or SNAP`);
  }

  #readSnapshot(snapshot: IncomingSnapshot, zxid: Zxid): void {
    this.#line.feedSnapshot(snapshot);
    if (!snapshot.isComplete) return;
    this.#incoming = undefined;
    this.#parts.disk.install(snapshot, zxid, this.#thenFollow());
  }

  #thenFollow(cutAt?: Zxid): () => void {
    const { local, ghost, node } = this.#parts;
    return this.#afterDisk('history', () => {
      this.#following = new Following(this.#parts, this.#leader, this.#line);
      if (cutAt === undefined || ghost.lastTxnAt(cutAt) === ghost.lastTxnAt(local.history.last)) return;
      // TRUNC cannot undo part of a snapshot. Apache would keep the extra data; the model asks for a SNAP instead.
      local.replacement.uncut = { at: cutAt, epoch: local.epochs.accepted };
      node.leave(`cannot truncate: the history does not contain ${hex(cutAt)}`, this.#leader);
    });
  }

  #transaction(name: 'proposal' | 'commit' | 'inform', packet: QuorumPacket): void {
    const { zxid } = packet;
    if (this.#stage === 'history' && zxid <= this.#following.start) return;
    const isForgotten = this.#isEarly && this.#stage === 'entered' && zxid <= this.#lastAtNewLeader;
    if (isForgotten && this.#isLedByCorral)
      return rejectPacket(this.#parts, this.#leader, `${hex(zxid)} before NEWLEADER, and its COMMIT before UPTODATE`);
    if (name !== 'commit') this.#following.propose(packet);
    if (name !== 'proposal') this.#following.commit(zxid);
    if (this.isServing) this.#following.apply();
  }

  get #isEarly(): boolean {
    return this.#parts.dialect.acknowledgesEarly && this.kind === 'following';
  }

  #newLeader(): void {
    const { local, disk, ghost } = this.#parts;
    this.#lastAtNewLeader = local.history.last;
    const entered = this.#afterDisk('entered', () => {
      if (this.#isEarly) ghost.mark('Apache acknowledges proposals before NEWLEADER', this.#following.acknowledge());
      else this.#following.skipCommitted();
      this.#line.send('ack', this.#epochStart);
    });
    // Syncs the log before writing currentEpoch. Older Apache releases do the reverse, which can lose data.
    disk.whenLogged(() => disk.enterEpoch(epochOf(this.#epochStart), entered));
  }

  #upToDate(): void {
    const { app, node, ghost, dialect } = this.#parts;
    const epoch = epochOf(this.#epochStart);
    ghost.mark(
      this.kind === 'observing' ? 'Apache observes' : `Corral leads Apache ${dialect.name}`,
      this.#isLedByCorral,
    );
    this.#stage = 'serving';
    this.#line.send('ack', this.#epochStart);
    this.accepted(this.#following.durable);
    node.established(this.kind, epoch);
    app.follow(this.#following, this.#leader);
  }

  #serve(name: PacketName | undefined, { zxid, data }: QuorumPacket): void {
    const learner = this.#parts.app.clients.asLearner!;
    if (name === 'ping') {
      const touches = learner.takeTouched().map(([session, timeoutMs]) => ({ session, timeoutMs }));
      this.#line.send('ping', zxid, (out) => writeTouches(out, touches));
    } else if (name === 'revalidate') {
      const { session, valid } = readRevalidateReply(data);
      learner.revalidated(session, valid);
    } else if (name === 'sync') {
      this.#following.synced();
      this.#following.apply();
    }
  }

  accepted(zxid: Zxid): void {
    this.#following.durable = zxid;
    if (!this.isServing) return;
    if (this.kind === 'following') this.#following.acknowledge();
    this.#following.apply();
  }

  tick(): void {
    if (this.#parts.local.now >= this.deadline) this.#parts.node.leave('timed out waiting for the leader');
  }

  dialFailed(dial: number, reason: string): void {
    if (dial === this.#dial) this.#parts.node.leave(`the leader cannot be reached: ${reason}`);
  }

  closed(connection: number): void {
    if (connection !== this.#connection) return;
    this.#line.isOpen = false;
    this.#parts.node.leave('the leader has closed the connection');
  }

  drained(): void {
    // Nothing to resume when a link drains: Apache's send queues are unbounded.
  }

  turn(): void {
    // Unlike a leader, a learner defers no work to the end of the event loop turn.
  }

  flush(): void {
    if (this.#connection !== undefined) this.#line.flush(this.#parts.disk.durable);
  }

  end(): void {
    const { disk, node } = this.#parts;
    const wasReached = this.#connection !== undefined;
    if (wasReached) this.#line.close(disk.durable);
    if (!this.isServing) node.election.didNotLead(this.#leader, wasReached);
  }
}
