// The client ports. Enforces the connection limits, and uses the first four bytes to separate four-letter words from
// protocol frames.

import { createServer } from 'node:net';
import type { Socket } from 'node:net';
import { ChurnMap } from '@corral/core';
import type { CachedAnswers, Link } from '@corral/core';
import { tlsRefusals } from '@corral/protocol';
import type { Tls } from '@corral/security';
import { joined, plainAddress, unheard } from './client.ts';
import type { Client, Open, Sockets } from './client.ts';
import { acceptHandles } from './handles.ts';
import type { Handle } from './handles.ts';
import { Handshakes } from './handshakes.ts';
import type { HandshakeOptions } from './handshakes.ts';
import type { BindOptions } from './bind-addresses.ts';
import { Listeners } from './listeners.ts';
import { startsTls } from './tls.ts';
import type { TlsInfo } from './tls.ts';

export type PortKind = 'plain' | 'secure';

interface SecurePorts {
  readonly host: string | undefined;
  /** The TLS-only port (secureClientPort). */
  readonly port: number | undefined;
  /** Port unification: the plaintext port accepts TLS too. */
  readonly isUnified: boolean;
  /** Asked after each handshake, which may have begun with older lists. */
  readonly revokes: Tls['revokes'];
}

export interface ListenerOptions extends BindOptions {
  readonly host: string | undefined;
  /** The plaintext client port; undefined when all clients use the TLS port. */
  readonly port: number | undefined;
  readonly secure?: SecurePorts | undefined;
  readonly handshakes: HandshakeOptions;
  /** Listen backlog; -1 uses the system's limit. */
  readonly backlog: number;
  /** Limits for connections from one address and in total; 0 means no limit. */
  readonly perAddressMax: number;
  readonly totalMax: number;
  readonly keepAlive: boolean;
  readonly sockets: Sockets;
}

export interface MoveOptions {
  readonly signal?: AbortSignal;
  /** True if the new configuration assigns the port elsewhere. It is then released even if the rebind fails. */
  readonly isReassigned?: (port: number) => boolean;
}

/** Events of connections. The bytes are valid only during the call. */
export interface ListenerEvents {
  opened(client: Client, tlsInfo: TlsInfo): void;
  received(client: Client, bytes: Uint8Array, start: number, end: number): void;
  drained(client: Client, hadToWait: boolean): void;
  answered(client: Client, answers: CachedAnswers): void;
  closed(client: Client, wasCutOff: boolean): void;
  refused(address: string, reason: string): void;
  /** Returns true if the bytes start with a four-letter word; the handler then responds to it. */
  word(client: Client, bytes: Uint8Array): boolean;
}

/** Tracks if a client sends frames or a four-letter word. `bytes` buffers its input until four bytes have arrived. */
interface Detection {
  state: 'waiting' | 'frames' | 'word';
  bytes: Uint8Array;
}

const noBytes = new Uint8Array(0);
/**
 * The kernel lowers this to its own limit. All clients of a lost member arrive at once, and each one that finds the
 * backlog full waits a second or more for TCP to try again. Node's default is 511.
 */
const defaultBacklog = 65_535;

export class ClientListener {
  #options: ListenerOptions;
  readonly #events: ListenerEvents;
  readonly #ports: Readonly<Record<PortKind, Listeners>>;
  readonly handshakes: Handshakes;
  readonly #connections = new ChurnMap<number, Client>();
  readonly #adopted = new Set<Link>();
  readonly #perAddress = new Map<string, number>();
  readonly #freeIds: number[] = [];
  #nextId = 0;
  /** Total connections rejected by a connection limit. */
  rejected = 0;
  securePort: number | undefined;

  constructor(options: ListenerOptions, events: ListenerEvents) {
    this.#options = options;
    this.#events = events;
    this.#ports = { plain: this.#listeners('plain'), secure: this.#listeners('secure') };
    this.handshakes = new Handshakes(options.handshakes);
  }

  #listeners(kind: PortKind): Listeners {
    const { keepAlive, backlog, secure, isIpv4Only, isLocalByDefault, warn } = this.#options;
    const isBare = kind === 'plain' && secure?.isUnified !== true;
    return new Listeners({
      create: () => {
        const options = { pauseOnConnect: true, noDelay: true, keepAlive };
        const server = createServer(options, (socket) => this.#accept(socket, kind));
        if (isBare) server.once('listening', () => acceptHandles(server, keepAlive, (one) => this.#acceptBare(one)));
        return server;
      },
      failed: ({ message }) => this.#events.refused('', message),
      backlog: backlog > 0 ? backlog : defaultBacklog,
      isIpv4Only,
      isLocalByDefault,
      warn,
    });
  }

  get connections(): ReadonlyMap<number, Client> {
    return this.#connections;
  }

  /** New limits apply to new connections only. */
  limit(limits: Pick<ListenerOptions, 'perAddressMax' | 'totalMax'>): void {
    this.#options = { ...this.#options, ...limits };
  }

  /** Starts to listen; resolves to the plain port, or to the TLS port if there is no other. */
  async listen(): Promise<number> {
    const { host, port, secure } = this.#options;
    if (secure?.port !== undefined) await this.moveTo(secure.host, secure.port, {}, 'secure');
    return port === undefined ? this.securePort! : this.moveTo(host, port);
  }

  /** Rebinds a port and keeps open connections. If binding fails, rejects and keeps the old address. */
  async moveTo(
    host: string | undefined,
    port: number,
    move: MoveOptions = {},
    kind: PortKind = 'plain',
  ): Promise<number> {
    if (kind === 'secure' && this.#options.secure === undefined)
      throw new Error(
        `port ${port} needs TLS, which was off at startup: set ssl.keyStore.location, and restart this server`,
      );
    this.release(kind, (number) => number !== port && move.isReassigned?.(number) === true);
    const [bound] = await this.#ports[kind].moveTo([{ host, number: port }], move.signal);
    if (kind === 'secure') this.securePort = bound;
    return bound;
  }

  /** Stops listening on the selected ports, and keeps open connections. */
  release(kind: PortKind, isSelected: (port: number) => boolean): void {
    this.#ports[kind].keep(({ number }) => !isSelected(number));
    if (kind === 'secure' && isSelected(this.securePort ?? -1)) this.securePort = undefined;
  }

  stopAccepting(): void {
    this.#ports.plain.close();
    this.#ports.secure.close();
    this.handshakes.abortAll();
  }

  destroyAll(): void {
    for (const { link } of this.#connections.values()) link.cut();
    for (const link of this.#adopted) link.cut();
  }

  /** Allocates an id for an in-process connection. `destroyAll` closes it too, until it is released. */
  adopt(link: Link): { readonly id: number; readonly release: () => void } {
    const id = this.#freeIds.pop() ?? this.#nextId++;
    this.#adopted.add(link);
    const release = (): void => {
      this.#adopted.delete(link);
      this.#freeIds.push(id);
    };
    return { id, release };
  }

  #admits(address: string): boolean {
    // The client has reset the connection while it waited. Its connect request would take the session from another server.
    if (address === '') return false;
    const reason = this.#refusal(address);
    if (reason === undefined) return true;
    this.rejected++;
    this.#events.refused(address, reason);
    return false;
  }

  #acceptBare(handle: Handle): void {
    const remote = { address: '', family: '', port: 0 };
    handle.getpeername(remote);
    remote.address = plainAddress(remote.address);
    if (this.#admits(remote.address)) this.#open(this.#options.sockets.bare(handle, remote), { isSecure: false });
    else handle.close();
  }

  #accept(accepted: Socket, kind: PortKind): void {
    if (!this.#admits(plainAddress(accepted.remoteAddress ?? ''))) return void accepted.destroy();
    const { secure, sockets } = this.#options;
    if (secure === undefined || (kind === 'plain' && !secure.isUnified))
      return this.#open(sockets.plain(accepted), { isSecure: false });
    const { caller, done } = sockets.handshake(accepted, kind === 'plain' ? 'either' : 'tls');
    const address = plainAddress(caller.remoteAddress ?? '');
    this.handshakes.run(caller, done, ({ open, tlsInfo }) => {
      const { chain } = tlsInfo;
      if (chain === undefined || !secure.revokes(chain)) return this.#open(open, tlsInfo);
      this.#options.handshakes.failed(address, `certificate revoked (${chain.subject})`);
      open(-1, unheard).link.cut();
    });
  }

  #open(open: Open, tlsInfo: TlsInfo): void {
    const id = this.#freeIds.pop() ?? this.#nextId++;
    const events = this.#events;
    const first: Detection = { state: 'waiting', bytes: noBytes };
    const client = open(id, {
      received: (bytes, start, end) => {
        if (first.state === 'frames') events.received(client, bytes, start, end);
        else if (first.state === 'waiting') this.#detectProtocol(client, first, bytes.subarray(start, end));
      },
      drained: (hadToWait) => events.drained(client, hadToWait),
      answered: (answers) => events.answered(client, answers),
      closed: (wasCutOff) => this.#closed(client, wasCutOff),
    });
    this.#connections.set(id, client);
    this.#perAddress.set(client.address, (this.#perAddress.get(client.address) ?? 0) + 1);
    events.opened(client, tlsInfo);
  }

  #refusal(address: string): string | undefined {
    const { perAddressMax, totalMax } = this.#options;
    if (totalMax > 0 && this.#connections.size + this.handshakes.size >= totalMax)
      return `${totalMax} connections are open, the limit set by maxCnxns or by the available file descriptors`;
    const open = (this.#perAddress.get(address) ?? 0) + this.handshakes.from(address);
    if (perAddressMax > 0 && open >= perAddressMax)
      return `maxClientCnxns: ${perAddressMax} connections from this address are open`;
    return undefined;
  }

  #detectProtocol(client: Client, first: Detection, bytes: Uint8Array): void {
    const all = first.bytes.length === 0 ? bytes : joined(first.bytes, bytes);
    if (all.length < 4) {
      first.bytes = joined(all, noBytes);
      return;
    }
    first.bytes = noBytes;
    first.state = this.#refusesTls(client, all) || this.#events.word(client, all) ? 'word' : 'frames';
    if (first.state === 'frames') this.#events.received(client, all, 0, all.length);
  }

  #refusesTls(client: Client, bytes: Uint8Array): boolean {
    if (!startsTls(bytes)) return false;
    this.#options.handshakes.failed(client.address, 'the client uses TLS on a plaintext port; see secureClientPort');
    void client.sendText([tlsRefusals.noTls]);
    return true;
  }

  #closed(client: Client, wasCutOff: boolean): void {
    const { address, link } = client;
    this.#connections.delete(link.id);
    const left = (this.#perAddress.get(address) ?? 1) - 1;
    if (left === 0) this.#perAddress.delete(address);
    else this.#perAddress.set(address, left);
    this.#events.closed(client, wasCutOff);
    this.#freeIds.push(link.id);
  }
}
