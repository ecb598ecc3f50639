// The checkers' view of the network: every packet that leaves a server, and whether it has arrived.

import { parseEnsembleConfig, readAckEpoch, readNewLeader } from '@corral/protocol';
import type { EnsembleConfig, Notification, PacketName, QuorumPacket } from '@corral/protocol';
import type { SimDisk } from '../disk/disk.ts';
import type { NetworkWatcher } from '../network/network.ts';
import { ElectionTap, QuorumTap } from '../network/packet-tap.ts';
import type { Tap } from '../network/packet-tap.ts';
import type { Connection, Pipe } from '../network/pipe.ts';
import { hashBytes } from '../base/trace.ts';
import * as epochs from './epochs.ts';
import { counterOfZxid, epochOfZxid } from '../ghost/ghost.ts';
import type { Ghost, ServerView } from '../ghost/ghost.ts';
import { checkLabelsSent } from './labels.ts';
import { LearnerSync } from './learner-sync.ts';
import * as proposals from './proposals.ts';
import { checkLeaderKey } from './session-key.ts';
import { checkTruncPoint, truncationRequested } from './state.ts';

const ignore = (): undefined => undefined;

/** A packet between a leader and a learner. Its data is valid only during the call of a listener. */
export interface SentPacket {
  readonly name: PacketName;
  readonly packet: QuorumPacket;
  readonly isFromLeader: boolean;
  readonly connection: number;
  readonly leader: ServerView;
  readonly learner: ServerView;
  readonly epoch: number;
}

export class WireAuditor implements NetworkWatcher {
  readonly ghost: Ghost;
  readonly #disks: ReadonlyMap<number, SimDisk>;
  /** Number of packets sent, by type. */
  readonly packets = new Map<PacketName, number>();
  /** Called for each packet between a learner and its leader. */
  sent: ((name: PacketName, near: readonly [from: number, to: number]) => void) | undefined;
  readonly listeners = new Set<(sent: SentPacket) => void>();
  /** The last notification that each server has sent. */
  readonly votes = new Map<number, Notification>();
  /** Synchronization state of each leader-learner connection, by connection id. */
  readonly #learning = new Map<number, LearnerSync>();
  /** Votes that peers sent to the server they voted for, which may echo them back as its own vote. */
  readonly #relayed = new Set<string>();

  constructor(ghost: Ghost, disks: ReadonlyMap<number, SimDisk>) {
    this.ghost = ghost;
    this.#disks = disks;
  }

  connected(connection: Connection): { readonly toAcceptor: Tap; readonly toDialer: Tap } {
    if (connection.port === 'election') {
      const from = (sid: number, to: number): ElectionTap => {
        const events = { packet: ignore, notification: (seen: Notification) => this.#voted(sid, to, seen) };
        return new ElectionTap(events, sid === connection.dialer);
      };
      return {
        toAcceptor: from(connection.dialer, connection.acceptor),
        toDialer: from(connection.acceptor, connection.dialer),
      };
    }
    const learner = this.ghost.server(connection.dialer);
    const leader = this.ghost.server(connection.acceptor);
    const learning = new LearnerSync(this.ghost, learner, this.#disks.get(learner.sid)!);
    this.#learning.set(connection.id, learning);
    const notify = (packet: QuorumPacket, name: PacketName, isFromLeader: boolean): void => {
      const sent = { name, packet, isFromLeader, connection: connection.id, leader, learner, epoch: learning.epoch };
      for (const listener of this.listeners) listener(sent);
    };
    const fromLearner = (packet: QuorumPacket, name: PacketName): void => {
      this.#count(name, learner.sid, leader.sid);
      learning.fromLearner(packet);
      this.#fromLearner(learner, leader, learning, packet, name);
      notify(packet, name, false);
    };
    const fromLeader = (packet: QuorumPacket, name: PacketName, end: number): void => {
      this.#count(name, leader.sid, learner.sid);
      if (name === 'trunc' || name === 'snap') {
        learner.cutBy = name;
        truncationRequested(this.ghost, learner, learning.epoch);
      }
      this.#fromLeader(leader, learning, packet, name, end);
      learning.fromLeader(name, packet);
      notify(packet, name, true);
    };
    return {
      toAcceptor: new QuorumTap({ packet: fromLearner, notification: ignore }),
      toDialer: new QuorumTap({ packet: fromLeader, notification: ignore }),
    };
  }

  #count(name: PacketName, from: number, to: number): void {
    this.packets.set(name, (this.packets.get(name) ?? 0) + 1);
    this.sent?.(name, [from, to]);
  }

  /** Describes an ACK that a follower has yet to send (invariant 46), if any. */
  unacknowledged(): string | undefined {
    for (const [connection, learning] of this.#learning)
      if (learning.learner.servesOn === connection && learning.unacknowledged !== undefined)
        return learning.unacknowledged;
    return undefined;
  }

  delivered(connection: Connection, pipe: Pipe): void {
    if (connection.port !== 'quorum' || pipe !== connection.toDialer) return;
    if (pipe.delivered < this.#learning.get(connection.id)!.serveAt) return;
    const view = this.ghost.server(connection.dialer);
    if (view.servesOn === connection.id) return;
    view.servesOn = connection.id;
  }

  ended(connection: Connection, server: number): void {
    if (server < 0) return;
    if (server === connection.dialer) {
      this.#learning.get(connection.id)?.ended();
      this.#learning.delete(connection.id);
    }
    const view = this.ghost.servers.get(server);
    if (view?.servesOn === connection.id) view.servesOn = undefined;
  }

  #voted(sid: number, to: number, notification: Notification): void {
    const { state: senderState, leader, zxid, round, peerEpoch } = notification;
    this.votes.set(sid, notification);
    if (senderState === 'looking')
      this.ghost.servers.get(to)?.lookingPeers?.add(`${sid} ${this.ghost.server(sid).history.last}`);
    if (senderState !== 'looking' || zxid === undefined || (leader !== sid && leader !== to)) return;
    const vote = `${leader} ${round} ${zxid} ${peerEpoch}`;
    if (leader === to) this.#relayed.add(vote);
    // Peers may still vote for this server with a zxid that it has since lost. When it only echoes such a vote, the
    // zxid is not checked against its disk.
    if (this.#relayed.has(vote)) return;
    epochs.voted(this.ghost, this.ghost.server(sid), round, zxid, peerEpoch ?? 0);
  }

  #fromLearner(
    learner: ServerView,
    leader: ServerView,
    session: LearnerSync,
    packet: QuorumPacket,
    name: PacketName,
  ): void {
    const { ghost } = this;
    const { zxid } = packet;
    switch (name) {
      case 'followerInfo':
      case 'observerInfo':
        return epochs.introduced(ghost, learner, epochOfZxid(zxid));
      case 'labels':
        return checkLabelsSent(ghost, learner.sid, leader.sid, session.serveAt < Infinity);
      case 'ackEpoch':
        session.reportedLast = zxid;
        return epochs.promised(ghost, learner, leader.sid, session.epoch, readAckEpoch(packet.data), zxid);
      case 'ack':
        if (counterOfZxid(zxid) === 0) epochs.hasHistory(ghost, learner, leader.sid, epochOfZxid(zxid));
        else proposals.acknowledged(ghost, learner, zxid);
        return;
      default:
        return;
    }
  }

  #fromLeader(leader: ServerView, session: LearnerSync, packet: QuorumPacket, name: PacketName, end: number): void {
    const { ghost } = this;
    const attempt = ghost.attempt(session.epoch, leader.sid);
    switch (name) {
      case 'leaderInfo':
        session.epoch = epochOfZxid(packet.zxid);
        return epochs.announced(ghost, leader, session.epoch);
      case 'newLeader':
        if (attempt === undefined) return;
        attempt.config ??= configIn(packet);
        // Record the initial configuration as committed: a leader that alone is a quorum activates it without any
        // packet.
        if (attempt.isEstablished && ghost.isNewer(attempt.config) && counterOfZxid(attempt.config.version) === 0)
          ghost.configure(attempt.config);
        checkLeaderKey(ghost, attempt);
        return epochs.sentNewLeader(ghost, attempt);
      case 'trunc':
        return checkTruncPoint(ghost, leader.sid, session, packet.zxid);
      case 'snap':
        // A leader that sends a zxid of its own epoch is established. If it alone is a quorum, this is the first
        // evidence.
        if (attempt?.isEstablished === false && epochOfZxid(packet.zxid) === attempt.epoch)
          epochs.establish(ghost, attempt);
        return;
      case 'labels':
        return checkLabelsSent(ghost, leader.sid, session.learner.sid, session.serveAt < Infinity);
      case 'upToDate':
        session.serveAt = end;
        if (attempt !== undefined && !attempt.isEstablished) epochs.establish(ghost, attempt);
        return;
      case 'proposal':
        return this.#proposal(leader, packet);
      case 'inform':
        this.#proposal(leader, packet);
        if (attempt !== undefined) proposals.committed(ghost, attempt, packet.zxid);
        return;
      case 'commit':
      case 'commitAndActivate':
      case 'informAndActivate':
        if (attempt !== undefined) proposals.committed(ghost, attempt, packet.zxid);
        return;
      default:
        return;
    }
  }

  #proposal(leader: ServerView, { zxid, data }: QuorumPacket): void {
    if (data === null) return;
    proposals.proposed(this.ghost, leader.sid, { zxid, hash: hashBytes(data) }, data, 'sent');
  }
}

/** The configuration in a NEWLEADER packet. */
function configIn({ data }: QuorumPacket): EnsembleConfig | undefined {
  const text = readNewLeader(data);
  return text === undefined ? undefined : parseEnsembleConfig(text);
}
