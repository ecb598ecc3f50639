// The ports between members: listens for elections, and for learners in every role, and dials. The core decides who may
// say what; this file deals with sockets, names and timeouts. Every dial runs on its own, so an unreachable peer does
// not delay others.

import { createServer } from 'node:net';
import type { Socket } from 'node:net';
import type { PeerAddress, PeerPort } from '@corral/core';
import { isAuthPacket } from '@corral/protocol';
import type { DigestLogin } from '@corral/protocol';
import type { MemberLogins } from '../security/users.ts';
import { dialFailure, dialHost } from './dial-host.ts';
import { Handshakes } from './handshakes.ts';
import type { KnownPeers } from './peer-allowlist.ts';
import { Listeners } from './listeners.ts';
import type { HeldPorts } from './listeners.ts';
import { PeerConnection } from './peer-connection.ts';
import { acceptSasl, dialSasl } from './peer-sasl.ts';
import { timerMs } from '../util/timers.ts';
import { readAcceptedInto, readEvents, readInto } from './shared-reads.ts';
import type { Received } from './shared-reads.ts';
import { acceptTls, dialTls, startsTls } from './tls.ts';
import type { Tls } from './tls.ts';

export interface PeerEvents {
  opened(connection: PeerConnection, port: PeerPort, dial: number | undefined): void;
  /** The bytes are only borrowed. */
  received(connection: PeerConnection, bytes: Uint8Array): void;
  drained(connection: PeerConnection): void;
  closed(connection: PeerConnection): void;
  dialFailed(dial: number, reason: string): void;
  /** Too many connections, one from a strange address, or one that failed before it was anything. */
  refused(port: PeerPort, reason: string): void;
  /** TLS or SASL has failed, in either direction. */
  readonly handshakeFailed: (address: string, reason: string) => void;
}

export interface PeerNetworkOptions {
  readonly electionTimeoutMs: number;
  readonly quorumTimeoutMs: number;
  readonly keepAlive: boolean;
  /** Tries to bind a port that is in use; 0 is without end. */
  readonly bindTries: number;
  /** Tries, one a second, to find the own name, which is not there yet when a pod starts for the first time. */
  readonly nameTries: number;
  readonly held: HeldPorts;
  readonly known: KnownPeers;
  /** `dials`: this member calls with TLS. `isUnified`: it accepts callers without. */
  readonly tls?: (Tls & { readonly dials: boolean; readonly isUnified: boolean }) | undefined;
  readonly logins?: (() => MemberLogins) | undefined;
}

export type { HeldPorts };

/** Where a port between members is listened at. An undefined host is every interface. */
export interface ListenAddress {
  readonly port: PeerPort;
  readonly host: string | undefined;
  readonly number: number;
}

/** Connections that others have opened, on each port. */
const inboundMax = 256;
/** Callers that wait until the members' names are looked up; they take no place of a member. */
const waitingMax = 64;
/** Proposals of a thousand clients come as one read. */
const readBufferBytes = 256 * 1024;
/** For TLS and SASL together; a Java server that has just started takes seconds. */
const handshakeMs = 20_000;
const bindAgainMs = 1000;
const complaintPauseMs = 10_000;

/** A socket after TLS and SASL, and the bytes for the core that were read with them. */
interface Secured {
  readonly socket: Socket;
  readonly rest: Uint8Array;
}

const noBytes = new Uint8Array(0);

/** Also for a socket that has closed already: a caller may greet and leave at once. */
function whenClosed(socket: Socket, task: () => void): void {
  if (socket.destroyed) setImmediate(task);
  else socket.once('close', task);
}

/** The core refuses TLS and SASL as garbage, and cannot say why. The empty token that opens SASL may follow a greeting. */
function mismatchIn(bytes: Uint8Array, readsBefore: number): string | undefined {
  if (readsBefore === 0 && startsTls(bytes)) return 'it uses TLS, which needs portUnification or sslQuorum here';
  return isAuthPacket(bytes.subarray(-16)) === true
    ? 'it uses SASL, which needs quorum.auth.enableSasl here'
    : undefined;
}

/** A socket reads for a connection that is made only when the socket is open. */
class Reads {
  readonly #events: PeerEvents;
  #count = 0;
  connection: PeerConnection | undefined;

  constructor(events: PeerEvents) {
    this.#events = events;
  }

  readonly received: Received = (buffer, count) => {
    const { connection } = this;
    if (connection === undefined) return;
    const bytes = buffer.subarray(0, count);
    const mismatch = this.#count < 2 ? mismatchIn(bytes, this.#count++) : undefined;
    if (mismatch !== undefined) this.#events.handshakeFailed(connection.socket.remoteAddress ?? '', mismatch);
    this.#events.received(connection, bytes);
  };

  /** Begins to read after a handshake, first what that has left over. */
  continueWith({ socket, rest }: Secured): void {
    readEvents(socket, this.received).resume();
    if (rest.length > 0) this.received(new Uint8Array(rest), rest.length);
  }
}

export class PeerNetwork {
  readonly #options: PeerNetworkOptions;
  readonly #events: PeerEvents;
  readonly #listeners: Record<PeerPort, Listeners>;
  readonly #connections = new Map<number, PeerConnection>();
  readonly #dialling = new Set<Socket>();
  readonly #inbound: Record<PeerPort, number> = { election: 0, quorum: 0 };
  readonly #complainedAt: Record<PeerPort, number> = { election: -Infinity, quorum: -Infinity };
  readonly #readBuffer = new Uint8Array(readBufferBytes);
  readonly #waiting = new Set<Socket>();
  readonly handshakes: Handshakes;
  #nextId = 0;
  #isClosed = false;
  /** Connections from addresses that are no member's. */
  strangersRefused = 0;

  constructor(options: PeerNetworkOptions, events: PeerEvents) {
    this.#options = options;
    this.#events = events;
    this.handshakes = new Handshakes({ max: inboundMax, timeoutMs: handshakeMs, failed: events.handshakeFailed });
    const { held, keepAlive } = options;
    const listeners = (port: PeerPort): Listeners =>
      new Listeners({
        create: () =>
          createServer({ pauseOnConnect: true, noDelay: true, keepAlive }, (socket) => this.#accept(port, socket)),
        failed: ({ message }) => events.refused(port, message),
        held,
      });
    this.#listeners = { election: listeners('election'), quorum: listeners('quorum') };
  }

  get connections(): ReadonlyMap<number, PeerConnection> {
    return this.#connections;
  }

  /**
   * Listens at exactly these addresses; connections stay. Rejects if one cannot be bound, after it has bound the others.
   * Old port numbers are released first: the configuration may have given them to another port or member.
   */
  async moveTo(wanted: readonly ListenAddress[], signal?: AbortSignal): Promise<void> {
    const moves = Object.entries(this.#listeners).map(([kind, listeners]) => {
      const own = wanted.filter(({ port }) => port === kind);
      listeners.keep((listener) => own.some(({ number }) => number === listener.number));
      return listeners.moveTo(own, signal);
    });
    await Promise.allSettled(moves);
    await Promise.all(moves);
  }

  /** Listens; rejects when the address cannot be bound, after some tries. An undefined host is every interface. */
  async listen(port: PeerPort, host: string | undefined, number: number): Promise<void> {
    const { bindTries, nameTries } = this.#options;
    for (let tries = 1; ; tries++) {
      try {
        await this.#listeners[port].add({ host, number });
        return;
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        const isUnknown = code === 'ENOTFOUND' || code === 'EAI_AGAIN';
        const triesMax = isUnknown ? nameTries : bindTries;
        if ((code !== 'EADDRINUSE' && !isUnknown) || (triesMax > 0 && tries >= triesMax) || this.#isClosed) throw error;
        const reason = isUnknown ? `the own name ${host} cannot be resolved (${code})` : `port ${number} is in use`;
        this.#complain(port, `${reason}; trying again`);
        await new Promise((resolve) => setTimeout(resolve, bindAgainMs));
      }
    }
  }

  /** Nothing is read before it is known who may speak. */
  #accept(port: PeerPort, accepted: Socket): void {
    const { known } = this.#options;
    const { remoteAddress = '' } = accepted;
    const isAdmitted = known.admits(remoteAddress);
    if (isAdmitted === true) return this.#admit(port, accepted);
    if (isAdmitted === false || this.#waiting.size >= waitingMax) return this.#refuse(port, accepted, remoteAddress);
    this.#waiting.add(accepted);
    accepted.on('error', () => accepted.destroy());
    void known.resolved(remoteAddress).then((isMember) => {
      this.#waiting.delete(accepted);
      accepted.removeAllListeners('error');
      if (isMember) this.#admit(port, accepted);
      else this.#refuse(port, accepted, remoteAddress);
    });
  }

  #refuse(port: PeerPort, accepted: Socket, address: string): void {
    accepted.destroy();
    this.strangersRefused++;
    this.#complain(
      port,
      `${address} is not the address of a member. If a member or a joining server calls from there, name it in quorum.allowedAddresses`,
    );
  }

  #complain(port: PeerPort, reason: string): void {
    const now = performance.now();
    if (now - this.#complainedAt[port] < complaintPauseMs) return;
    this.#complainedAt[port] = now;
    this.#events.refused(port, reason);
  }

  #admit(port: PeerPort, accepted: Socket): void {
    const { tls, logins } = this.#options;
    if (this.#isClosed) return void accepted.destroy();
    const reads = new Reads(this.#events);
    if (tls !== undefined || logins !== undefined)
      return this.handshakes.run(accepted, this.#checkCaller(port, accepted), (secured) => {
        if (this.#openInbound(port, secured.socket, reads)) reads.continueWith(secured);
      });
    const socket = readAcceptedInto(this.#readBuffer, accepted, reads.received);
    if (this.#openInbound(port, socket, reads)) socket.resume();
  }

  async #checkCaller(port: PeerPort, raw: Socket): Promise<Secured> {
    const { tls, logins, known } = this.#options;
    const socket =
      tls === undefined ? raw : (await acceptTls(raw, tls, { isUnified: tls.isUnified, hosts: known.hosts })).socket;
    return { socket, rest: logins === undefined ? noBytes : await acceptSasl(socket, port, logins()) };
  }

  #openInbound(port: PeerPort, socket: Socket, reads: Reads): boolean {
    if (this.#inbound[port] >= inboundMax) {
      socket.destroy();
      this.#complain(port, `more than ${inboundMax} connections`);
      return false;
    }
    this.#inbound[port]++;
    whenClosed(socket, () => this.#inbound[port]--);
    this.#events.opened(this.#register(socket, reads), port, undefined);
    return true;
  }

  /** Dials all addresses at once; the first connection wins. The names are resolved now, not earlier. */
  dial(dial: number, port: PeerPort, addresses: readonly PeerAddress[]): void {
    const timeoutMs = port === 'election' ? this.#options.electionTimeoutMs : this.#options.quorumTimeoutMs;
    const sockets = new Set<Socket>();
    let isDecided = false;
    const failed = (socket: Socket, reason: string): void => {
      sockets.delete(socket);
      this.#dialling.delete(socket);
      socket.destroy();
      if (isDecided || this.#isClosed || sockets.size > 0) return;
      isDecided = true;
      this.#events.dialFailed(dial, reason);
    };
    const { keepAlive, tls, logins } = this.#options;
    const isPlain = tls?.dials !== true && logins?.().own === undefined;
    for (const { host, port: number } of addresses) {
      const reads = new Reads(this.#events);
      const sharedReads = isPlain && { onread: readInto(this.#readBuffer, reads.received) };
      const socket = dialHost({ host, port: number, noDelay: true, keepAlive, ...sharedReads });
      sockets.add(socket);
      this.#dialling.add(socket);
      const timer = setTimeout(() => failed(socket, `no answer within ${timeoutMs} ms`), timerMs(timeoutMs));
      const ready = (secured?: Secured): void => {
        clearTimeout(timer);
        this.#dialling.delete(socket);
        if (isDecided || this.#isClosed) return void socket.destroy();
        isDecided = true;
        for (const other of sockets) if (other !== socket) other.destroy();
        const connection = this.#register(secured?.socket ?? socket, reads);
        const login = port === 'election' ? logins?.().own : undefined;
        if (login !== undefined) return this.#greetAndLogIn(connection, reads, dial, login);
        this.#events.opened(connection, port, dial);
        if (secured !== undefined) reads.continueWith(secured);
      };
      const refused = ({ message }: Error): void => {
        if (!isDecided && !this.#isClosed) this.#events.handshakeFailed(`${host}:${number}`, message);
        failed(socket, message);
      };
      socket.once('close', () => {
        clearTimeout(timer);
        this.#dialling.delete(socket);
      });
      socket.on('error', (error) => failed(socket, dialFailure(error)));
      socket.once('connect', () =>
        isPlain ? ready() : void this.#checkDialled(port, socket, host).then(ready, refused),
      );
    }
  }

  async #checkDialled(port: PeerPort, raw: Socket, host: string): Promise<Secured> {
    const { tls, logins } = this.#options;
    const socket = tls?.dials === true ? await dialTls(raw, tls, host) : raw;
    const login = port === 'quorum' ? logins?.().own : undefined;
    return { socket, rest: login === undefined ? noBytes : await dialSasl(socket, login) };
  }

  #greetAndLogIn(connection: PeerConnection, reads: Reads, dial: number, login: DigestLogin): void {
    const { socket } = connection;
    // The core closes it at once if the peer has connected first. That is no failed handshake.
    if (!connection.holdAfterGreeting(() => this.#events.opened(connection, 'election', dial))) return;
    this.handshakes.run(socket, dialSasl(socket, login), (rest) => {
      connection.release();
      if (!socket.destroyed) reads.continueWith({ socket, rest });
    });
  }

  #register(socket: Socket, reads: Reads): PeerConnection {
    const connection = (reads.connection = new PeerConnection(++this.#nextId, socket));
    this.#connections.set(connection.id, connection);
    socket.on('error', () => socket.destroy()); // a reset says no more than the close that follows
    socket.on('drain', () => this.#events.drained(connection));
    socket.on('end', () => socket.destroy());
    whenClosed(socket, () => {
      this.#connections.delete(connection.id);
      this.#events.closed(connection);
    });
    return connection;
  }

  /** Ends everything at once. */
  close(): void {
    this.#isClosed = true;
    for (const listeners of Object.values(this.#listeners)) listeners.close();
    this.handshakes.abortAll();
    for (const socket of [...this.#dialling, ...this.#waiting]) socket.destroy();
    for (const { socket } of this.#connections.values()) socket.destroy();
  }
}
