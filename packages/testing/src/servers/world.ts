// State that all servers of one test share: time, faults, clients and listeners.

import type { Credentials } from '@corral/authority';
import { connect, createClient } from '@corral/client';
import type { Client, ClientOptions, ConnectOptions, WithOptionalUuid } from '@corral/client';
import type { Engine } from '@corral/core';
import { Faults } from '../faults/faults.ts';
import type { FaultInjector } from '../faults/faults.ts';
import type { FrameFacts, FrameOp } from '../faults/frames.ts';
import { InProcessNetwork } from '../network/in-process.ts';
import type { Reachable } from '../network/in-process.ts';
import type { ServedConnection, Traffic } from '../network/served-connection.ts';
import { RealTime, VirtualClock } from '../time/time.ts';
import type { Time } from '../time/time.ts';
import type { PlatformWithPorts } from './platform.ts';

/** An event of a server, see `on`. `halted` means that the server has stopped on an internal error. */
export type TestEvent =
  | { readonly type: 'up' | 'down'; readonly server: number }
  | { readonly type: 'halted'; readonly server: number; readonly reason: string }
  | { readonly type: 'leader'; readonly server: number }
  | { readonly type: 'connected'; readonly server: number; readonly session: bigint }
  | { readonly type: 'disconnected'; readonly server: number; readonly session: bigint }
  | { readonly type: 'expired'; readonly server: number; readonly session: bigint }
  | {
      readonly type: 'request';
      readonly server: number;
      readonly session: bigint;
      readonly op: FrameOp;
      readonly paths: readonly string[];
    };

/** Receives events of the servers. */
export type TestListener = (event: TestEvent) => void;

/** A client of this test, or the session id of any client. */
export type ClientRef = Client | bigint;

/** Current role of a server. `alone` is a standalone server. */
export type ServerRole = 'down' | 'alone' | 'looking' | 'leading' | 'following' | 'observing';

/** Common interface of the in-memory and on-disk test servers. */
export interface TestedServer extends Reachable {
  readonly role: ServerRole;
  readonly isServing: boolean;
  /** State of the server; undefined while it is down. */
  readonly engine: Engine | undefined;
  /** The server's TCP client port, if one is open. */
  readonly port: number | undefined;
  start(): Promise<void>;
  /** Stops the server: `finish` is a graceful shutdown; `drop` is like kill -9. */
  end(how: 'finish' | 'drop'): Promise<void>;
  /** Erases the server's data. Call it only while the server is down. */
  wipe(): void;
  pause(): void;
  resume(): void;
  /** Sets the latency of every disk operation, and of the commits that a learner receives. */
  slowDown(delayMs: number): void;
  /** Expires a session now. Returns false if this server cannot, for example because it is not the leader. */
  expire(session: bigint): boolean;
  /** Opens the TCP client port. Its number stays the same across restarts. */
  listen(tls: Credentials | undefined): Promise<number>;
  /** Stops the server permanently and releases its ports. */
  dispose(): Promise<void>;
}

export interface WorldOptions {
  /** `virtual`: time passes only with `clock.advance()`. Several servers may share one clock. */
  readonly clock?: 'real' | 'virtual' | VirtualClock;
}

/** Only these servers expire sessions. */
const expiringRoles: ReadonlySet<ServerRole> = new Set(['alone', 'leading']);
const leaderPollMs = 50;

export class World {
  readonly platform: PlatformWithPorts;
  readonly time: Time;
  readonly servers: TestedServer[] = [];
  readonly network: InProcessNetwork;
  /** The open clients of this test, each with the token that identifies its connections. */
  readonly clients = new Map<Client, object>();
  /** Sessions that were established, and that no client of this test has closed or lost. Some may have expired. */
  readonly openSessions = new Set<bigint>();
  /** Certificate and key of the TCP ports, if they use TLS. */
  tls: (Credentials & { readonly ca: string }) | undefined;
  /** Called after all servers and clients have closed. */
  readonly cleanUps: (() => void)[] = [];
  readonly #faults = new Faults();
  readonly #listeners = new Set<TestListener>();

  constructor(platform: PlatformWithPorts, { clock = 'real' }: WorldOptions) {
    this.platform = platform;
    if (clock instanceof VirtualClock) this.time = clock;
    else this.time = clock === 'virtual' ? new VirtualClock() : new RealTime();
    this.network = new InProcessNetwork(this.time.turns, this.servers);
  }

  get clock(): VirtualClock {
    if (this.time instanceof VirtualClock) return this.time;
    throw new Error("this server uses real time; start with { clock: 'virtual' } to move time in the test");
  }

  // Fault injection and server events.

  get faults(): FaultInjector {
    return this.#faults;
  }

  on(listener: TestListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  emit(event: TestEvent): void {
    for (const listener of [...this.#listeners]) listener(event);
  }

  /** Connects the traffic of a server with the faults and listeners of the test. */
  trafficOf(server: number): Omit<Traffic, 'ended'> {
    return {
      server,
      time: this.time,
      faults: this.#faults,
      requested: ({ session }, { op, paths }: FrameFacts) => this.emit({ type: 'request', server, session, op, paths }),
      sessionOpened: ({ session }) => {
        this.openSessions.add(session);
        this.emit({ type: 'connected', server, session });
      },
      expire: (session) => this.time.turns.post(() => this.#expireForFault(session)),
    };
  }

  /** A fault strikes inside a server, where an error would end the test's process. Its session may have ended already. */
  #expireForFault(session: bigint): void {
    if (this.servers.some((server) => server.expire(session))) return;
    const canExpire = this.servers.some(({ role, isServing }) => isServing && expiringRoles.has(role));
    if (canExpire || !this.openSessions.has(session)) return;
    this.cleanUps.push(this.time.later(leaderPollMs, () => this.#expireForFault(session)));
  }

  // Tracking the test's clients.

  optionsOf(owner: object): Pick<ClientOptions, 'transport'> & { readonly clock?: Client['clock'] } {
    return { transport: this.network.transport(owner), clock: this.time.clients };
  }

  createClient(address: string, options: WithOptionalUuid<ClientOptions>): Client {
    const owner = {};
    const client = createClient(address, { ...this.optionsOf(owner), ...options });
    return this.#remember(client, owner);
  }

  async connect(address: string, options: WithOptionalUuid<ConnectOptions>): Promise<Client> {
    const owner = {};
    const connected = connect(address, { ...this.optionsOf(owner), ...options });
    return this.#remember(await connected, owner);
  }

  #remember(client: Client, owner: object): Client {
    this.clients.set(client, owner);
    let session = client.session?.id ?? null;
    client.on('session', (change) => {
      if (change.old !== null) this.openSessions.delete(change.old);
      session = change.new;
    });
    client.on('state', (state) => {
      if (state !== 'closed') return;
      // A client that closes while disconnected leaves its session to expire. That is not a leak.
      if (session !== null) this.openSessions.delete(session);
      this.clients.delete(client);
    });
    return client;
  }

  ownerOf(client: Client): object {
    const owner = this.clients.get(client);
    if (owner === undefined)
      throw new Error('the client is closed, or was not created by this test server or ensemble');
    return owner;
  }

  connectionsOf(ref: ClientRef): { readonly server: TestedServer; readonly connection: ServedConnection }[] {
    const session = typeof ref === 'bigint' ? ref : ref.session?.id;
    const owner = typeof ref === 'bigint' ? undefined : this.clients.get(ref);
    return this.servers.flatMap((server) =>
      [...server.acceptor.connections]
        .filter((each) => (owner === undefined ? each.session === session : each.owner === owner))
        .map((connection) => ({ server, connection })),
    );
  }

  /** Breaks the connection of a client. Its session lives on. */
  drop(ref: ClientRef): void {
    for (const { connection } of this.connectionsOf(ref)) connection.drop();
  }

  expire(ref: ClientRef): void {
    const session = typeof ref === 'bigint' ? ref : ref.session?.id;
    if (session === undefined) throw new Error('cannot expire the session: the client has no session');
    if (!this.servers.some((server) => server.expire(session)))
      throw new Error(`no server can expire session 0x${session.toString(16)}: it has ended, or there is no leader`);
  }

  /** Closes all clients. Their servers are gone by now, so none of them waits for an answer. */
  async closeClients(): Promise<void> {
    await Promise.all([...this.clients.keys()].map((client) => client.close()));
  }
}
