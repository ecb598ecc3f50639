// The election and quorum ports: sockets, host names and timeouts. Both ports listen in every role; the core validates
// the messages. Connection attempts run concurrently, so an unreachable peer delays no other.

import { createServer } from 'node:net';
import type { Socket } from 'node:net';
import type { PeerAddress, PeerPort } from '@corral/core';
import { timerMs } from '@corral/platform';
import { isAuthPacket } from '@corral/protocol';
import type { Chain, Holder, Holders, MemberLogins, Tls } from '@corral/security';
import { dialFailure, dialHost } from './dial-host.ts';
import { Handshakes } from './handshakes.ts';
import type { PeerAllowlist } from './peer-allowlist.ts';
import type { BindOptions } from './bind-addresses.ts';
import { retryBind } from './bind-retries.ts';
import { Listeners } from './listeners.ts';
import type { HeldPorts } from './listeners.ts';
import { PeerConnection } from './peer-connection.ts';
import { acceptSasl, dialSasl } from './peer-sasl.ts';
import { readAcceptedInto, readEvents, readInto } from './shared-reads.ts';
import type { Received } from './shared-reads.ts';
import { acceptTls, dialMember, startsTls } from './tls.ts';

export interface PeerEvents {
  opened(connection: PeerConnection, port: PeerPort, dial: number | undefined): void;
  /** Delivers bytes read from the peer. They are valid only during the call, because the read buffer is reused. */
  received(connection: PeerConnection, bytes: Uint8Array): void;
  drained(connection: PeerConnection): void;
  closed(connection: PeerConnection): void;
  dialFailed(dial: number, reason: string): void;
  /** A connection was rejected by the limit or the allowlist, or the listening socket failed. */
  refused(port: PeerPort, reason: string): void;
  /** TLS or SASL has failed, in either direction. */
  readonly handshakeFailed: (address: string, reason: string) => void;
}

export interface PeerNetworkOptions extends Pick<BindOptions, 'isIpv4Only'> {
  readonly electionTimeoutMs: number;
  readonly quorumTimeoutMs: number;
  readonly keepAlive: boolean;
  /** Bind attempts, one per second; 0 means unlimited. */
  readonly bindTries: number;
  /** The least attempts to resolve this server's host name. A new pod has no DNS record at first. */
  readonly nameTries: number;
  readonly held: HeldPorts;
  readonly known: PeerAllowlist;
  /** `dials`: outbound connections use TLS. `isUnified`: inbound plaintext is accepted too. */
  readonly tls?: (Tls & { readonly dials: boolean; readonly isUnified: boolean }) | undefined;
  readonly logins?: (() => MemberLogins) | undefined;
  readonly holders?: Holders;
}

export type { HeldPorts };

/** The bind address of a quorum or election port. An undefined host means all interfaces. */
export interface ListenAddress {
  readonly port: PeerPort;
  readonly host: string | undefined;
  readonly number: number;
}

/** Limit on inbound connections per port. */
const inboundMax = 256;
/** Limit on connections that wait for DNS lookups. They do not count toward `inboundMax`. */
const waitingMax = 64;
/** Size of the read buffer for peer sockets: enough for the proposals of a thousand clients in one read. */
const readBufferBytes = 256 * 1024;
/** Timeout for a peer's TLS and SASL handshakes together. A Java server that has just started needs seconds. */
const handshakeMs = 20_000;
const warnIntervalMs = 10_000;

/** A socket after TLS and SASL, with any protocol bytes that were read past the handshake. */
interface Secured {
  readonly socket: Socket;
  readonly rest: Uint8Array;
  readonly chain?: Chain | undefined;
  readonly user?: string | undefined;
}

const noBytes = new Uint8Array(0);

/** Runs `task` when the socket closes, or soon if it already has: a peer may disconnect right after one message. */
function whenClosed(socket: Socket, task: () => void): void {
  if (socket.destroyed) setImmediate(task);
  else socket.once('close', task);
}

/**
 * Detects unexpected TLS or SASL, which the core would reject only as malformed. The first SASL packet may follow the
 * initial election message in the same read.
 */
function mismatchIn(bytes: Uint8Array, readsBefore: number): string | undefined {
  if (readsBefore === 0 && startsTls(bytes))
    return 'the peer uses TLS, which needs portUnification or sslQuorum on this server';
  return isAuthPacket(bytes) === true || isAuthPacket(bytes.subarray(-16)) === true
    ? 'the peer uses SASL, which needs quorum.auth.enableSasl on this server'
    : undefined;
}

/** The read callback of a socket. It must exist before the socket connects; `connection` is set afterward. */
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

  /** Resumes reading after a handshake, starting with the leftover bytes. */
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
  readonly #connecting = new Set<Socket>();
  readonly #inbound: Record<PeerPort, number> = { election: 0, quorum: 0 };
  readonly #warnedAt: Record<PeerPort, number> = { election: -Infinity, quorum: -Infinity };
  readonly #readBuffer = new Uint8Array(readBufferBytes);
  readonly #waiting = new Set<Socket>();
  readonly #holders = new WeakMap<Socket, Holder>();
  readonly handshakes: Handshakes;
  #nextId = 0;
  #isClosed = false;
  /** Total connections rejected by the allowlist. */
  strangersRefused = 0;

  constructor(options: PeerNetworkOptions, events: PeerEvents) {
    this.#options = options;
    this.#events = events;
    this.handshakes = new Handshakes({ max: inboundMax, timeoutMs: handshakeMs, failed: events.handshakeFailed });
    const { held, keepAlive, isIpv4Only } = options;
    const listeners = (port: PeerPort): Listeners =>
      new Listeners({
        create: () =>
          createServer({ pauseOnConnect: true, noDelay: true, keepAlive }, (socket) => this.#accept(port, socket)),
        failed: ({ message }) => events.refused(port, message),
        warn: (message) => events.refused(port, message),
        held,
        isIpv4Only,
      });
    this.#listeners = { election: listeners('election'), quorum: listeners('quorum') };
    options.holders?.track('quorum and election ports', () =>
      [...this.#connections.values()].flatMap(({ socket }) => this.#holders.get(socket) ?? []),
    );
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
    await retryBind(() => this.#listeners[port].add({ host, number }), {
      tries: { port: bindTries, address: bindTries, name: bindTries === 0 ? 0 : Math.max(bindTries, nameTries) },
      warn: (message) => this.#events.refused(port, message),
      isStopped: () => this.#isClosed,
    });
  }

  /** Accepts a peer's connection, but reads nothing from it until its address has passed the allowlist. */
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
    // A connection that was already reset has no address, and may have been a member's.
    if (address === '') return;
    this.strangersRefused++;
    this.#warnRateLimited(
      port,
      `${address} is not the address of a member, or that member's name has not resolved yet. ` +
        (this.#options.known.admitsAnnounced
          ? 'To admit a new server, restart one follower with its server.N line. If a member connects from it'
          : 'If a member or a joining server connects from it') +
        ', add it to quorum.allowedAddresses',
    );
  }

  #warnRateLimited(port: PeerPort, reason: string): void {
    const now = performance.now();
    if (now - this.#warnedAt[port] < warnIntervalMs) return;
    this.#warnedAt[port] = now;
    this.#events.refused(port, reason);
  }

  #admit(port: PeerPort, accepted: Socket): void {
    const { tls, logins } = this.#options;
    if (this.#isClosed) return void accepted.destroy();
    const reads = new Reads(this.#events);
    if (tls !== undefined || logins !== undefined)
      return this.handshakes.run(accepted, this.#secureInbound(port, accepted), (secured) => {
        if (this.#openInbound(port, secured.socket, reads)) reads.continueWith(secured);
      });
    const socket = readAcceptedInto(this.#readBuffer, accepted, reads.received);
    if (this.#openInbound(port, socket, reads)) socket.resume();
  }

  async #secureInbound(port: PeerPort, raw: Socket): Promise<Secured> {
    const { tls, logins, known } = this.#options;
    const { socket, chain } =
      tls === undefined
        ? { socket: raw, chain: undefined }
        : await acceptTls(raw, tls, { isUnified: tls.isUnified, hosts: known.hosts });
    const login = logins === undefined ? { rest: noBytes } : await acceptSasl(socket, port, logins(), known.hosts);
    return this.#held({ socket, chain, ...login });
  }

  /** Remembers what the peer was admitted with. Throws if a reload during the handshake has withdrawn that. */
  #held(secured: Secured): Secured {
    const { socket, chain, user } = secured;
    const { tls, logins } = this.#options;
    if (chain !== undefined && tls!.revokes(chain)) throw new Error(`certificate revoked (${chain.subject})`);
    if (user !== undefined && !logins!().users.has(user)) throw new Error(`the user ${user} was removed`);
    this.#holders.set(socket, { chain, users: user === undefined ? [] : [user], end: () => socket.destroy() });
    return secured;
  }

  #openInbound(port: PeerPort, socket: Socket, reads: Reads): boolean {
    if (this.#inbound[port] >= inboundMax) {
      socket.destroy();
      this.#warnRateLimited(port, `the port has reached its limit of ${inboundMax} inbound connections`);
      return false;
    }
    this.#inbound[port]++;
    whenClosed(socket, () => this.#inbound[port]--);
    this.#events.opened(this.#register(socket, reads), port, undefined);
    return true;
  }

  /** Resolves and connects to all addresses in parallel; the first connection wins. */
  dial(dial: number, port: PeerPort, addresses: readonly PeerAddress[]): void {
    const timeoutMs = port === 'election' ? this.#options.electionTimeoutMs : this.#options.quorumTimeoutMs;
    const sockets = new Set<Socket>();
    let isSettled = false;
    const failed = (socket: Socket, reason: string): void => {
      sockets.delete(socket);
      this.#connecting.delete(socket);
      socket.destroy();
      if (isSettled || this.#isClosed || sockets.size > 0) return;
      isSettled = true;
      this.#events.dialFailed(dial, reason);
    };
    const { keepAlive, tls, logins } = this.#options;
    const isPlain = tls?.dials !== true && logins?.().own === undefined;
    for (const { host, port: number } of addresses) {
      const reads = new Reads(this.#events);
      const sharedReads = isPlain && { onread: readInto(this.#readBuffer, reads.received) };
      const socket = dialHost({ host, port: number, noDelay: true, keepAlive, ...sharedReads });
      sockets.add(socket);
      this.#connecting.add(socket);
      const timer = setTimeout(() => failed(socket, `connection timed out after ${timeoutMs} ms`), timerMs(timeoutMs));
      const ready = (secured?: Secured): void => {
        clearTimeout(timer);
        this.#connecting.delete(socket);
        if (isSettled || this.#isClosed) return void socket.destroy();
        isSettled = true;
        for (const other of sockets) if (other !== socket) other.destroy();
        const connection = this.#register(secured?.socket ?? socket, reads);
        if (port === 'election' && logins?.().own !== undefined)
          return this.#authenticateElection(connection, reads, dial, host);
        this.#events.opened(connection, port, dial);
        if (secured !== undefined) reads.continueWith(secured);
      };
      const refused = ({ message }: Error): void => {
        if (!isSettled && !this.#isClosed) this.#events.handshakeFailed(`${host}:${number}`, message);
        failed(socket, message);
      };
      socket.once('close', () => {
        clearTimeout(timer);
        this.#connecting.delete(socket);
      });
      socket.on('error', (error) => failed(socket, dialFailure(error)));
      socket.once('connect', () =>
        isPlain ? ready() : void this.#secureOutbound(port, socket, host).then(ready, refused),
      );
    }
  }

  async #secureOutbound(port: PeerPort, raw: Socket, host: string): Promise<Secured> {
    const { tls, logins } = this.#options;
    const { socket, chain } =
      tls?.dials === true ? await dialMember(raw, tls, host) : { socket: raw, chain: undefined };
    const rest = port === 'quorum' && logins !== undefined ? await dialSasl(socket, logins(), host) : noBytes;
    return this.#held({ socket, chain, rest });
  }

  #authenticateElection(connection: PeerConnection, reads: Reads, dial: number, host: string): void {
    const { socket } = connection;
    // The core closes a duplicate connection immediately. Do not report that as a failed handshake.
    if (!connection.holdAfterGreeting(() => this.#events.opened(connection, 'election', dial))) return;
    this.handshakes.run(socket, dialSasl(socket, this.#options.logins!(), host), (rest) => {
      connection.release();
      if (!socket.destroyed) reads.continueWith({ socket, rest });
    });
  }

  #register(socket: Socket, reads: Reads): PeerConnection {
    const connection = (reads.connection = new PeerConnection(++this.#nextId, socket));
    this.#connections.set(connection.id, connection);
    socket.on('error', () => socket.destroy()); // handled by the 'close' event that follows
    socket.on('drain', () => this.#events.drained(connection));
    socket.on('end', () => socket.destroy());
    whenClosed(socket, () => {
      this.#connections.delete(connection.id);
      this.#events.closed(connection);
    });
    return connection;
  }

  close(): void {
    this.#isClosed = true;
    for (const listeners of Object.values(this.#listeners)) listeners.close();
    this.handshakes.abortAll();
    for (const socket of [...this.#connecting, ...this.#waiting]) socket.destroy();
    for (const { socket } of this.#connections.values()) socket.destroy();
  }
}
