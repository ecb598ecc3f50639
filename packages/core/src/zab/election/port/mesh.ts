// The connections of the election port, as in ZooKeeper's QuorumCnxManager: one per pair of servers, opened by the one
// with the larger id. The other may dial too, but only sends its id and disconnects, to request a callback. Connections
// to voters stay open in every role, so that an election can start at once.
//
// Nothing is queued: the election resends its vote on each new connection. A message is attributed to the id from its
// connection's handshake. Malformed input drops only that message or connection.

import { ProtocolError, formatHostPort, hasRunoffMark } from '@corral/protocol';
import type { InitialMessage, LeaseMessage, Notification, RunoffReport, SuspicionMessage } from '@corral/protocol';
import type { DiskOp, EnsembleNote, PeerLink } from '../../../contract/effects.ts';
import { LogThrottle } from './port-warnings.ts';
import { MeshConnection, meshLimits } from './connection.ts';
import type { OwnNotification } from '../options.ts';
import type { Proof } from '../safety/received-configs.ts';
import { handshakeOf, leaseOf, notificationOf, readMessage, reportOf, suspicionOf } from './frames.ts';
import type { Message } from './frames.ts';
import { Peers } from './peers.ts';
import type { DialOptions, Peer } from './peers.ts';
import type { Runoff } from '../liveness/runoff.ts';

export interface ElectionMeshOptions extends DialOptions {
  readonly sid: number;
  readonly message: (from: number, notification: Notification) => void;
  readonly lease?: (from: number, message: LeaseMessage) => void;
  readonly suspicion?: (from: number, message: SuspicionMessage) => void;
  /** Undefined if this server takes no part in runoffs. */
  readonly runoff?: Pick<Runoff, 'receive' | 'disconnected'> | undefined;
  /** True during an election, when peers are expected to reply. */
  readonly isLooking: () => boolean;
  /** Called for each new connection, to send the current vote. */
  readonly connected: (sid: number, now: number) => void;
  /** Last completed disk operation. A vote depends on the log being durable. */
  readonly durable?: () => DiskOp;
  readonly note: (level: EnsembleNote['level'], message: string, fields?: EnsembleNote['fields']) => void;
}

export class ElectionMesh {
  /** Time of the next connection timeout or connection attempt. */
  deadline = Infinity;
  readonly #o: ElectionMeshOptions;
  readonly #peers: Peers;
  readonly #log: LogThrottle;
  /** Open connections, by the host's connection number. */
  readonly #connections = new Map<number, MeshConnection>();
  #now = 0;

  constructor(options: ElectionMeshOptions) {
    this.#o = options;
    this.#peers = new Peers(options);
    this.#log = new LogThrottle(options.note);
  }

  isConnected(sid: number): boolean {
    return this.#peers.get(sid)?.connection !== undefined;
  }

  /**
   * Rates the evidence that messages from `sid` come from that member. A server with a larger id always opens the
   * connection itself, so this can only check that its address is reachable, and does so if it has not recently.
   */
  proofOf(sid: number): Proof {
    const peer = this.#peers.get(sid);
    if (peer?.connection === undefined || !this.#o.quorums().knows(sid)) return 'none';
    if (peer.connection.isDialed) return 'dialed';
    if (this.#now - peer.reachedAt < meshLimits.reachedMs) return 'reached';
    this.#peers.probe(peer);
    return 'none';
  }

  /** Ids of the connected servers, ascending. */
  get connectedTo(): number[] {
    return this.#peers.connected;
  }

  /** Dials all disconnected voters at once. Call when an election starts or the configuration changes. */
  configured(now: number): void {
    this.#now = now;
    this.#peers.dialVotersNow(this.#o.sid, now);
    this.tick(now);
  }

  /** Sends a notification, or drops it if the peer is not connected: a new connection gets the current vote anyway. */
  send(to: number, notification: OwnNotification, now: number): void {
    const connection = this.#peers.get(to)?.connection;
    if (connection === undefined) return;
    if (notification.state === 'looking' && connection.answerBy === Infinity)
      connection.answerBy = now + this.#peers.get(to)!.answerMs;
    this.#write(connection, notificationOf(notification, this.#o.runoff !== undefined), now);
  }

  /** Whether a peer reads runoff reports; undefined until it is connected and has sent a notification. */
  knowsRunoff(sid: number): boolean | undefined {
    return this.#peers.get(sid)?.connection?.knowsRunoff;
  }

  sendReport(to: number, report: RunoffReport, now: number): void {
    const connection = this.#peers.get(to)?.connection;
    if (connection?.knowsRunoff === true) this.#write(connection, reportOf(report), now);
  }

  /** Only for a peer that has shown on the quorum port that it knows leases. */
  sendLease(to: number, message: LeaseMessage, now: number): void {
    const connection = this.#peers.get(to)?.connection;
    if (connection !== undefined) this.#write(connection, leaseOf(message), now);
  }

  /** An older release drops the frame with a warning. Apache would misread it. */
  broadcastSuspicion(message: SuspicionMessage, now: number): void {
    for (const connection of [...this.#connections.values()])
      if (connection.knowsRunoff === true) this.#write(connection, suspicionOf(message), now);
  }

  #write(connection: MeshConnection, bytes: Uint8Array, now: number): void {
    this.#now = now;
    const { link, sid } = connection;
    if (link.backlog > meshLimits.backlogMax) {
      const message = `closed the election connection to server ${sid!}: over ${meshLimits.backlogMax} bytes unread`;
      this.#o.note('warn', message, { backlog: link.backlog });
      this.#drop(connection);
      this.#retry(connection);
    } else link.send(bytes, this.#durable);
    this.#setDeadline();
  }

  opened(number: number, link: PeerLink, dial: number | undefined, now: number): void {
    this.#now = now;
    const connection = new MeshConnection(number, link, dial !== undefined, now);
    if (dial === undefined) {
      this.#limitHandshakes();
      this.#connections.set(number, connection);
    } else this.#dialed(connection, dial);
    this.#setDeadline();
  }

  received(number: number, bytes: Uint8Array, start: number, end: number, now: number): void {
    this.#now = now;
    const connection = this.#connections.get(number);
    if (connection === undefined) return;
    connection.received(bytes, start, end);
    if (connection.pausedUntil === Infinity) this.#receive(connection);
    this.#setDeadline();
  }

  #receive(connection: MeshConnection): void {
    try {
      this.#read(connection);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#warn(connection.link, 'is closed', error.message);
      this.#drop(connection);
      this.#retry(connection);
    }
  }

  closed(number: number, now: number): void {
    this.#now = now;
    const connection = this.#connections.get(number);
    if (connection === undefined) return;
    this.#forget(connection);
    this.#retry(connection);
    this.#setDeadline();
  }

  dialFailed(dial: number, reason: string, now: number): void {
    this.#now = now;
    const peer = this.#peers.dialEnded(dial);
    if (peer === undefined) return;
    const at = this.#peers.addressesOf(peer).map(formatHostPort);
    this.#log.unreachable(peer.sid, at.join(', '), reason, now);
    this.#peers.retry(peer, now);
    this.#setDeadline();
  }

  tick(now: number): void {
    this.#now = now;
    this.#peers.dialDue(now);
    for (const connection of [...this.#connections.values()]) {
      if (now >= connection.pausedUntil) {
        connection.resume();
        this.#receive(connection);
      }
      if (now < connection.expiresAt || !this.#connections.has(connection.number)) continue;
      if (connection.sid !== undefined) this.#unanswered(connection, connection.sid);
      else {
        this.#warn(connection.link, 'is closed', `no handshake within ${meshLimits.handshakeTimeoutMs} ms`);
        this.#drop(connection);
      }
    }
    this.#setDeadline();
  }

  #unanswered(connection: MeshConnection, sid: number): void {
    connection.answerBy = Infinity;
    // Once the election is over, silence is normal: a peer that agreed with our vote had no reason to reply.
    if (!this.#o.isLooking()) return;
    const peer = this.#peers.get(sid)!;
    peer.answerMs = Math.min(peer.answerMs * 2, meshLimits.answerMaxMs);
    this.#drop(connection);
    this.#retry(connection);
  }

  #dialed(connection: MeshConnection, dial: number): void {
    const peer = this.#peers.dialEnded(dial);
    if (peer === undefined) return connection.link.close();
    peer.reachedAt = this.#now;
    // Drop the connection just dialed if the peer has connected to this server in the meantime.
    if (peer.connection !== undefined) return connection.link.close();
    connection.link.send(handshakeOf(this.#o.sid, this.#o.quorums()), this.#durable);
    if (peer.sid > this.#o.sid) {
      connection.link.close();
      return this.#peers.retry(peer, this.#now);
    }
    this.#connections.set(connection.number, connection);
    this.#keep(connection, peer);
  }

  #retry({ sid }: MeshConnection): void {
    const peer = sid === undefined ? undefined : this.#peers.get(sid);
    if (peer !== undefined && peer.connection === undefined && peer.dial === undefined)
      this.#peers.retry(peer, this.#now);
  }

  #receiveHandshake(connection: MeshConnection, { sid, addresses }: InitialMessage): void {
    const own = this.#o.sid;
    if (sid === undefined) throw new ProtocolError('observers without an id are not supported');
    if (sid === own) {
      throw new ProtocolError(
        `the peer claims this server's id ${sid}: two servers have one id (file myid), or an address in the configuration leads to the wrong server`,
      );
    }
    const isNonMember = !this.#o.quorums().knows(sid) && this.#peers.get(sid) === undefined;
    if (isNonMember && this.#peers.nonMembers >= meshLimits.nonMembersMax) {
      throw new ProtocolError(
        `server ${sid} is in no configuration, and the limit of ${meshLimits.nonMembersMax} non-members is reached`,
      );
    }
    const peer = this.#peers.remember(sid);
    peer.callback = addresses.filter(({ port }) => port > 0);
    this.#log.compare(connection.link, peer, this.#peers.addressesOf(peer), own, this.#now);
    if (sid < own) return this.#callBack(connection, peer);
    if (peer.connection !== undefined) this.#drop(peer.connection);
    this.#keep(connection, peer);
  }

  /**
   * Handles a dial-back request from a server with a smaller id, which may have lost a connection we still see open.
   */
  #callBack(connection: MeshConnection, peer: Peer): void {
    const former = peer.connection;
    this.#drop(connection);
    if (former !== undefined && !former.hasReceived && this.#now - former.openedAt < meshLimits.crossingMs) return;
    if (former !== undefined) this.#drop(former);
    this.#peers.dial(peer);
  }

  #keep(connection: MeshConnection, peer: Peer): void {
    connection.sid = peer.sid;
    this.#peers.connect(peer, connection);
    this.#log.reached(peer.sid, this.#o.quorums().knows(peer.sid));
    this.#o.connected(peer.sid, this.#now);
  }

  #limitHandshakes(): void {
    let count = 0;
    let oldest: MeshConnection | undefined;
    for (const connection of this.#connections.values()) {
      if (connection.sid !== undefined) continue;
      oldest ??= connection;
      count++;
    }
    if (oldest !== undefined && count >= meshLimits.handshakesMax) this.#drop(oldest);
  }

  #read(connection: MeshConnection): void {
    if (connection.sid === undefined) {
      const handshake = connection.readHandshake();
      if (handshake === undefined) return;
      this.#receiveHandshake(connection, handshake);
    }
    while (this.#connections.has(connection.number)) {
      const message = connection.readMessage(this.#now);
      if (message === undefined) break;
      this.#readMessage(connection, message);
    }
    connection.trim();
  }

  /** A malformed message is dropped, and the connection stays open. */
  #readMessage(connection: MeshConnection, bytes: Uint8Array): void {
    const { link, sid } = connection;
    let message: Message;
    try {
      message = readMessage(bytes);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      return this.#warn(link, `(server ${sid!}) sent a notification that is dropped`, error.message);
    }
    const peer = this.#peers.get(sid!);
    if (peer !== undefined) peer.backoffMs = meshLimits.backoffMinMs;
    if ('term' in message) return this.#o.lease?.(sid!, message);
    if ('silentMs' in message) return this.#o.suspicion?.(sid!, message);
    if ('standing' in message) return this.#o.runoff?.receive(sid!, message, this.#now);
    connection.knowsRunoff = hasRunoffMark(bytes);
    this.#o.message(sid!, message);
  }

  #drop(connection: MeshConnection): void {
    this.#forget(connection);
    connection.link.close();
  }

  #forget(connection: MeshConnection): void {
    this.#connections.delete(connection.number);
    const peer = connection.sid === undefined ? undefined : this.#peers.get(connection.sid);
    if (peer?.connection !== connection) return;
    peer.connection = undefined;
    this.#o.runoff?.disconnected(peer.sid, this.#now);
    this.#peers.forgetIfIdle(peer);
  }

  #warn(link: PeerLink, what: string, reason: string): void {
    this.#log.about(link, what, reason, this.#now);
  }

  get #durable(): DiskOp {
    return this.#o.durable?.() ?? 0;
  }

  #setDeadline(): void {
    let { deadline } = this.#peers;
    for (const { expiresAt, pausedUntil } of this.#connections.values())
      deadline = Math.min(deadline, expiresAt, pausedUntil);
    this.deadline = deadline;
  }
}
