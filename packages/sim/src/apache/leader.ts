// The simulated Apache leader. It waits for a quorum three times (FOLLOWERINFO, ACKEPOCH, ACK of NEWLEADER), then
// serves.

import type { PeerLink, Role } from '@corral/core';
import {
  epochOf,
  packetNames,
  readAckEpoch,
  readLearnerInfo,
  readRevalidateRequest,
  readTouches,
  writeLeaderInfo,
  writeNewLeader,
  writeRevalidateReply,
  zxidNone,
  zxidOf,
} from '@corral/protocol';
import type { PacketName, QuorumPacket, Zxid } from '@corral/protocol';
import { hex } from '../ghost/ghost.ts';
import { ApacheBroadcast } from './broadcast.ts';
import { sendHistory } from './catch-up.ts';
import type { Peer } from './catch-up.ts';
import { QuorumLink } from './peer-link.ts';
import { entriesIn, rejectPacket, settle } from './parts.ts';
import type { Parts } from './parts.ts';

/** The only packets that the leader accepts in each stage of the handshake. */
const expected: Partial<Record<Peer['stage'], readonly (PacketName | undefined)[]>> = {
  new: ['followerInfo', 'observerInfo'],
  informed: ['ackEpoch'],
  sent: ['ack'],
};

export class ApacheLeader implements Role {
  readonly kind = 'leading';
  readonly #parts: Parts;
  readonly #peers = new Map<number, Peer>();
  /** Servers whose ACKEPOCH counts: they newly accepted this epoch, and are not ahead of the leader. */
  readonly #promised = new Set<number>();
  #phase: 'greetings' | 'disk' | 'promises' | 'histories' | 'serving' = 'greetings';
  #phaseDeadline = Infinity;
  #epoch: number;
  #broadcast: ApacheBroadcast | undefined;
  deadline = Infinity;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#epoch = parts.local.epochs.accepted + 1;
  }

  get isServing(): boolean {
    return this.#broadcast !== undefined;
  }

  get #epochStart(): Zxid {
    return zxidOf(this.#epoch, 0);
  }

  #at(...stages: Peer['stage'][]): Peer[] {
    return [...this.#peers.values()].filter(({ stage }) => stages.includes(stage));
  }

  #isQuorum(peers: readonly Peer[]): boolean {
    const { quorums, options } = this.#parts.local;
    return quorums.isQuorum(new Set([options.sid, ...peers.map(({ sid }) => sid)]));
  }

  start(): void {
    const { now, options } = this.#parts.local;
    this.deadline = now + options.tickMs / 2;
    this.#enter('greetings');
  }

  #enter(phase: 'greetings' | 'promises' | 'histories'): void {
    const { now, options } = this.#parts.local;
    this.#phase = phase;
    this.#phaseDeadline = now + options.initLimitMs;
    this.#advance();
  }

  /** Advances the leader and each learner through every phase whose quorum is complete. */
  #advance(): void {
    const { disk, ghost, dialect } = this.#parts;
    if (this.#phase === 'greetings' && this.#isQuorum(this.#at('greeted'))) {
      this.#phase = 'disk';
      disk.writeEpoch('acceptedEpoch', this.#epoch, () => this.#enter('promises'));
    }
    if (this.#phase === 'greetings' || this.#phase === 'disk') return;
    for (const peer of this.#at('greeted')) {
      peer.stage = 'informed';
      peer.line.send('leaderInfo', this.#epochStart, writeLeaderInfo);
    }
    if (this.#phase === 'promises') return this.#countPromises();
    for (const peer of this.#at('promised')) this.#synchronize(peer);
    if (!this.isServing && this.#isQuorum(this.#at('synchronized'))) this.#establish();
    if (!this.isServing) return;
    for (const peer of this.#at('synchronized')) {
      peer.stage = 'serving';
      peer.line.send('upToDate', zxidNone);
      ghost.mark(`Apache ${dialect.name} leads Corral`, !ghost.apache.has(peer.sid));
    }
  }

  #countPromises(): void {
    const { disk, app, local } = this.#parts;
    if (!this.#isQuorum(this.#at('promised').filter(({ sid }) => this.#promised.has(sid)))) return;
    this.#phase = 'disk';
    for (const entry of entriesIn(this.#parts, app.applied, local.history.last)) app.assume(entry, false);
    disk.ensureSnapshot(() => disk.writeEpoch('currentEpoch', this.#epoch, () => this.#enter('histories')));
  }

  #synchronize(peer: Peer): void {
    const { app, local } = this.#parts;
    sendHistory(this.#parts, peer, this.isServing && app.applied < this.#epochStart ? this.#epochStart : app.applied);
    peer.line.send('newLeader', this.#epochStart, (out) => writeNewLeader(out, local.quorums.committed.text));
    peer.stage = 'sent';
    peer.deadline = local.now + local.options.initLimitMs;
  }

  #establish(): void {
    const { app, local, node } = this.#parts;
    this.#phase = 'serving';
    this.#phaseDeadline = Infinity;
    this.#broadcast = new ApacheBroadcast(this.#parts, this.#epochStart, () => this.#at('sent', 'serving'));
    settle(this.#parts, local.history.last);
    node.established('leading', epochOf(this.#epochStart));
    app.lead(this.#broadcast);
  }

  // Packets from learners.

  received(connection: number, bytes: Uint8Array, start: number, end: number): void {
    const peer = this.#peers.get(connection);
    if (peer === undefined) return;
    const { now, options } = this.#parts.local;
    peer.line.received(bytes, start, end);
    for (let packet = peer.line.next(); packet !== undefined; packet = peer.line.next()) {
      if (peer.stage === 'serving') this.#serve(peer, packet);
      else this.#handshake(peer, packet);
      peer.deadline = now + (peer.stage === 'serving' ? options.syncLimitMs : options.initLimitMs);
    }
  }

  #handshake(peer: Peer, packet: QuorumPacket): void {
    const name = packetNames.get(packet.type);
    if (expected[peer.stage]?.includes(name) !== true)
      return rejectPacket(this.#parts, peer.sid, `${name} in the middle of the handshake (${peer.stage})`);
    if (name === 'ackEpoch') this.#promise(peer, packet);
    else if (name !== 'ack') this.#initialMessage(peer, packet, name === 'observerInfo');
    else if (packet.zxid === this.#epochStart) peer.stage = 'synchronized';
    // A real Apache leader also fails on early ACKs from Apache learners, but that is not a Corral fault.
    else if (this.#parts.ghost.apache.has(peer.sid)) peer.acked.add(packet.zxid);
    else rejectPacket(this.#parts, peer.sid, `an ACK of ${hex(packet.zxid)} before that of NEWLEADER`);
    if (peer.line.isOpen) this.#advance();
  }

  #initialMessage(peer: Peer, { zxid, data }: QuorumPacket, isObserver: boolean): void {
    const { sid } = readLearnerInfo(data);
    // ACKs from an old connection must not count for proposals that the new synchronization truncates.
    this.#drop((other) => other.sid === sid);
    Object.assign(peer, { sid, isObserver, stage: 'greeted' });
    if (this.#phase === 'greetings') this.#epoch = Math.max(this.#epoch, epochOf(zxid) + 1);
    // Apache excludes a learner with a later epoch until the next election. The model steps down, so runs converge.
    else if (epochOf(zxid) > this.#epoch) this.#parts.node.leave(`server ${sid} has accepted a later epoch`);
  }

  #promise(peer: Peer, { zxid, data }: QuorumPacket): void {
    const { epochs, history } = this.#parts.local;
    const current = readAckEpoch(data);
    peer.stage = 'promised';
    peer.last = zxid;
    if (this.#phase !== 'promises' || current === undefined) return;
    const isAhead = current === epochs.current ? zxid > history.last : current > epochs.current;
    if (isAhead) this.#drop((other) => other === peer);
    else if (zxid !== zxidNone) this.#promised.add(peer.sid);
  }

  #serve(peer: Peer, packet: QuorumPacket): void {
    const clients = this.#parts.app.clients.asLeader!;
    switch (packetNames.get(packet.type)) {
      case 'ack':
        peer.acked.add(packet.zxid);
        return this.#broadcast!.commit();
      case 'request':
        return this.#broadcast!.request(peer, packet);
      case 'ping':
        for (const { session } of readTouches(packet.data)) clients.touched(session);
        return;
      case 'revalidate': {
        const { session, timeoutMs } = readRevalidateRequest(packet.data);
        const valid = clients.revalidate(peer.sid, session, timeoutMs);
        return peer.line.send('revalidate', zxidNone, (out) => writeRevalidateReply(out, { session, valid }));
      }
      default:
        // Apache skips a packet that it does not know.
        return;
    }
  }

  accepted(zxid: Zxid): void {
    this.#broadcast?.accepted(zxid);
  }

  turn(): void {
    this.#broadcast?.turn();
  }

  tick(): void {
    const { local, node } = this.#parts;
    const { now, options } = local;
    if (now < this.deadline) return;
    this.deadline = now + options.tickMs / 2;
    if (now >= this.#phaseDeadline) return node.leave(`initLimit exceeded in phase ${this.#phase}`);
    this.#drop(({ deadline }) => now >= deadline);
    if (this.#broadcast === undefined) return;
    if (!this.#isQuorum(this.#at('serving'))) return node.leave('the leader lost its quorum');
    if (now - this.#broadcast.waitsSince > 2 * options.syncLimitMs)
      return node.leave('a proposal timed out without a quorum');
    for (const { line } of this.#at('sent', 'serving')) line.send('ping', this.#broadcast.lastProposed);
  }

  // Events of the leader's connections to its learners.

  opened(connection: number, link: PeerLink, dial: number | undefined): void {
    if (dial !== undefined) return link.close();
    const { now, options } = this.#parts.local;
    const unknown = { sid: -1, isObserver: false, last: zxidNone, acked: new Set<Zxid>() };
    this.#peers.set(connection, {
      ...unknown,
      line: new QuorumLink(link),
      stage: 'new',
      deadline: now + options.initLimitMs,
    });
  }

  closed(connection: number): void {
    this.#peers.delete(connection);
  }

  #drop(isMeant: (peer: Peer) => boolean): void {
    for (const [connection, peer] of this.#peers) {
      if (!isMeant(peer)) continue;
      this.#peers.delete(connection);
      peer.line.close(this.#parts.disk.durable);
    }
  }

  drained(): void {
    // Nothing to resume when a link drains: Apache's send queues are unbounded.
  }

  dialFailed(): void {
    // A leader opens no connections.
  }

  flush(): void {
    for (const { line } of this.#peers.values()) line.flush(this.#parts.disk.durable);
  }

  end(): void {
    this.#drop(() => true);
  }
}
