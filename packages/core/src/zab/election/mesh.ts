// The connections of the election port: one between each two servers, opened by the one with the larger id. A server with
// the smaller id may dial too, but that only means "please call me": it says who it is, hangs up, and is called back.
// Connections to all voters are kept up in every role, so that an election finds them there.
//
// No message is kept here: whenever a connection comes up, the election says afresh what it has to say. A message is
// believed to come from the server the connection was greeted by, and from nobody else; whatever cannot be read costs
// the connection or the message, never more.

import {
  JuteWriter,
  ProtocolError,
  formatHostPort,
  readNotification,
  writeInitialMessage,
  writeNotification,
} from '@corral/protocol';
import type { InitialMessage, Notification } from '@corral/protocol';
import type { DiskOp, EnsembleNote, PeerLink } from '../../contract/effects.ts';
import { Complaints, hostOf } from './log-throttle.ts';
import { Connection, meshLimits } from './connection.ts';
import type { OwnNotification } from './options.ts';
import type { Proof } from './received-configs.ts';
import { Peers, electionAddresses } from './peers.ts';
import type { DialOptions, Peer } from './peers.ts';

export interface ElectionMeshOptions extends DialOptions {
  readonly sid: number;
  readonly message: (from: number, notification: Notification) => void;
  /** Whether an answer is waited for. */
  readonly isLooking: () => boolean;
  /** A connection came up: whatever the other end should know is sent now. */
  readonly connected: (sid: number, now: number) => void;
  /** Last disk operation reported done: votes rest on the log. */
  readonly durable?: () => DiskOp;
  readonly note: (level: EnsembleNote['level'], message: string, facts?: EnsembleNote['facts']) => void;
}

export class ElectionMesh {
  /** When the next tick is wanted. */
  deadline = Infinity;
  readonly #o: ElectionMeshOptions;
  readonly #peers: Peers;
  readonly #complaints: Complaints;
  /** Those that are open and not given up. */
  readonly #connections = new Map<number, Connection>();
  #now = 0;

  constructor(options: ElectionMeshOptions) {
    this.#o = options;
    this.#peers = new Peers(options);
    this.#complaints = new Complaints(options.note);
  }

  isConnected(sid: number): boolean {
    return this.#peers.get(sid)?.connection !== undefined;
  }

  /**
   * How certain it is that what `sid` says comes from that member: on a connection that this server has opened, or, as a
   * server with a larger id is the one to call, at least from somewhere while its address answers. Tries that address when
   * it was not reached lately.
   */
  proofOf(sid: number): Proof {
    const peer = this.#peers.get(sid);
    if (peer?.connection === undefined || !this.#o.quorums().knows(sid)) return 'none';
    if (peer.connection.isDialled) return 'dialled';
    if (this.#now - peer.reachedAt < meshLimits.reachedMs) return 'reached';
    this.#peers.probe(peer);
    return 'none';
  }

  /** Servers there is a connection with, ascending. */
  get connectedTo(): number[] {
    return this.#peers.connected;
  }

  /** An election begins or the configuration has changed: every voter that is not connected is dialled at once. */
  configured(now: number): void {
    this.#now = now;
    this.#peers.hurry(this.#o.sid, now);
    this.tick(now);
  }

  /** Sends to a server that is connected. For any other this does nothing: it is told when it is connected. */
  send(to: number, notification: OwnNotification, now: number): void {
    const connection = this.#peers.get(to)?.connection;
    if (connection === undefined) return;
    this.#now = now;
    const { link } = connection;
    if (link.backlog > meshLimits.backlogMax) {
      this.#o.note('warn', `server ${to} does not read its election connection: closed`, { backlog: link.backlog });
      this.#drop(connection);
      this.#retry(connection);
      return this.#setDeadline();
    }
    const out = new JuteWriter(64 + notification.config.length);
    writeNotification(out, notification);
    link.send(out.view(), this.#durable);
    if (notification.state !== 'looking' || connection.answerBy !== Infinity) return;
    connection.answerBy = now + this.#peers.get(to)!.answerMs;
    this.#setDeadline();
  }

  opened(number: number, link: PeerLink, dial: number | undefined, now: number): void {
    this.#now = now;
    const connection = new Connection(number, link, dial !== undefined, now);
    if (dial === undefined) {
      this.#limitGreetings();
      this.#connections.set(number, connection);
    } else this.#dialled(connection, dial);
    this.#setDeadline();
  }

  received(number: number, bytes: Uint8Array, start: number, end: number, now: number): void {
    this.#now = now;
    const connection = this.#connections.get(number);
    if (connection === undefined) return;
    connection.received(bytes, start, end);
    if (connection.pausedUntil === Infinity) this.#hear(connection);
    this.#setDeadline();
  }

  #hear(connection: Connection): void {
    try {
      this.#read(connection);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#complain(connection.link, 'is closed', error.message);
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
    this.#complaints.unreachable(peer.sid, at.join(', '), reason, now);
    this.#peers.retry(peer, now);
    this.#setDeadline();
  }

  tick(now: number): void {
    this.#now = now;
    this.#peers.dialDue(now);
    for (const connection of [...this.#connections.values()]) {
      if (now >= connection.pausedUntil) {
        connection.resume();
        this.#hear(connection);
      }
      if (now < connection.expiresAt || !this.#connections.has(connection.number)) continue;
      if (connection.sid !== undefined) this.#unanswered(connection, connection.sid);
      else {
        this.#complain(connection.link, 'is closed', 'it does not say who it is');
        this.#drop(connection);
      }
    }
    this.#setDeadline();
  }

  #unanswered(connection: Connection, sid: number): void {
    connection.answerBy = Infinity;
    // A server that agreed with the vote had nothing to say.
    if (!this.#o.isLooking()) return;
    const peer = this.#peers.get(sid)!;
    peer.answerMs = Math.min(peer.answerMs * 2, meshLimits.answerMaxMs);
    this.#drop(connection);
    this.#retry(connection);
  }

  // Dialling.

  #dialled(connection: Connection, dial: number): void {
    const peer = this.#peers.dialEnded(dial);
    if (peer === undefined) return connection.link.close();
    peer.reachedAt = this.#now;
    // The other side was faster.
    if (peer.connection !== undefined) return connection.link.close();
    this.#greet(connection.link);
    if (peer.sid > this.#o.sid) {
      connection.link.close();
      return this.#peers.retry(peer, this.#now);
    }
    this.#connections.set(connection.number, connection);
    this.#keep(connection, peer);
  }

  #retry({ sid }: Connection): void {
    const peer = sid === undefined ? undefined : this.#peers.get(sid);
    if (peer !== undefined && peer.connection === undefined && peer.dial === undefined)
      this.#peers.retry(peer, this.#now);
  }

  // Greeting.

  #greet(link: PeerLink): void {
    const { sid } = this.#o;
    // A server that is no member has no address to give; this one, which leads nowhere, is skipped by the reader.
    const addresses = electionAddresses(this.#o.quorums(), sid) ?? [{ host: '0.0.0.0', port: 0 }];
    const out = new JuteWriter(64);
    writeInitialMessage(out, { form: addresses.length > 1 ? 'v2' : 'v1', sid, addresses });
    link.send(out.view(), this.#durable);
  }

  #greeted(connection: Connection, { sid, addresses }: InitialMessage): void {
    const own = this.#o.sid;
    if (sid === undefined) throw new ProtocolError('observers without an id are not supported');
    if (sid === own) {
      throw new ProtocolError(
        `it greets as server ${sid}, which is this server: two servers have one id (file myid), or an address in the configuration leads to the wrong server`,
      );
    }
    const isStranger = !this.#o.quorums().knows(sid) && this.#peers.get(sid) === undefined;
    if (isStranger && this.#peers.strangers >= meshLimits.strangersMax) {
      throw new ProtocolError(`server ${sid} is in no configuration, and too many such are connected`);
    }
    const peer = this.#peers.remember(sid);
    peer.callback = addresses.filter(({ port }) => port > 0);
    this.#compare(connection.link, peer);
    if (sid < own) return this.#callBack(connection, peer);
    if (peer.connection !== undefined) this.#drop(peer.connection);
    this.#keep(connection, peer);
  }

  /** A greeting that does not fit what is known of its sender is good for one line: nobody could tell which is right. */
  #compare(link: PeerLink, peer: Peer): void {
    const { sid, connection: former, callback } = peer;
    const known = this.#peers.addressesOf(peer);
    if (callback.length > 0 && !callback.some(({ port }) => known.some((own) => own.port === port))) {
      const ports = [callback, known].map((list) => list.map(({ port }) => port).join(', '));
      const reason = `server ${sid} names election port ${ports[0]}, here it has ${ports[1]}: two servers may have this id, or the server lines differ`;
      this.#complain(link, 'does not fit the configuration', reason);
    }
    // A connection that this server has opened says nothing: names may lead there by another way.
    if (former === undefined || sid < this.#o.sid || hostOf(former.link) === hostOf(link)) return;
    const reason = `server ${sid} is connected from ${former.link.address} too: two servers may have this id`;
    this.#complain(link, 'takes over', reason);
  }

  /** A server with a smaller id asks to be called: it may have lost a connection that still looks good from here. */
  #callBack(connection: Connection, peer: Peer): void {
    const former = peer.connection;
    this.#drop(connection);
    if (former !== undefined && !former.hasReceived && this.#now - former.openedAt < meshLimits.crossingMs) return;
    if (former !== undefined) this.#drop(former);
    this.#peers.dial(peer);
  }

  #keep(connection: Connection, peer: Peer): void {
    connection.sid = peer.sid;
    this.#peers.connect(peer, connection);
    this.#complaints.reached(peer.sid);
    this.#o.connected(peer.sid, this.#now);
  }

  #limitGreetings(): void {
    let count = 0;
    let oldest: Connection | undefined;
    for (const connection of this.#connections.values()) {
      if (connection.sid !== undefined) continue;
      oldest ??= connection;
      count++;
    }
    if (oldest !== undefined && count >= meshLimits.greetingsMax) this.#drop(oldest);
  }

  // Reading.

  #read(connection: Connection): void {
    if (connection.sid === undefined) {
      const greeting = connection.readGreeting();
      if (greeting === undefined) return;
      this.#greeted(connection, greeting);
    }
    while (this.#connections.has(connection.number)) {
      const message = connection.readMessage(this.#now);
      if (message === undefined) break;
      this.#readMessage(connection, message);
    }
    connection.trim();
  }

  /** A message that cannot be read is dropped; the next one may be better. */
  #readMessage({ link, sid }: Connection, bytes: Uint8Array): void {
    let notification: Notification;
    try {
      notification = readNotification(bytes);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      return this.#complain(link, `(server ${sid!}) sent a notification that is dropped`, error.message);
    }
    const peer = this.#peers.get(sid!);
    if (peer !== undefined) peer.backoffMs = meshLimits.backoffMinMs;
    this.#o.message(sid!, notification);
  }

  // Ends.

  #drop(connection: Connection): void {
    this.#forget(connection);
    connection.link.close();
  }

  #forget(connection: Connection): void {
    this.#connections.delete(connection.number);
    const peer = connection.sid === undefined ? undefined : this.#peers.get(connection.sid);
    if (peer?.connection !== connection) return;
    peer.connection = undefined;
    this.#peers.forgetIfIdle(peer);
  }

  #complain(link: PeerLink, what: string, reason: string): void {
    this.#complaints.about(link, what, reason, this.#now);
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
