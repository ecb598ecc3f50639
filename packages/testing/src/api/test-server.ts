// A standalone server in this process.

import type { Client } from '@corral/client';
import type { FlatSettings } from '@corral/config';
import type { Engine } from '@corral/core';
import { MemoryServer } from '../servers/memory-server.ts';
import type { TestedServer, World } from '../servers/world.ts';
import type { VirtualClock } from '../time/time.ts';
import type { LeakPolicy } from './inspect.ts';
import { TestService } from './service.ts';

/** Values of the option `storage`. */
export type Storage = 'memory' | 'tmp' | (string & {});

/** Options of `startServer`. */
export interface ServerOptions {
  /**
   * `virtual` stops time until the test calls `clock.advance()`. Pass a `VirtualClock` to share it between servers.
   * @default 'real'
   */
  readonly clock?: 'real' | 'virtual' | VirtualClock;
  /**
   * Location of the data: `memory`, `tmp` for real files that are removed at the end, or the path of a directory. With real
   * files, servers also use real sockets and real time.
   * @default 'memory'
   */
  readonly storage?: Storage;
  /**
   * If true, opens a TCP port, for clients in other processes: see `connectString`.
   * @default false
   */
  readonly tcp?: boolean;
  /**
   * Opens the TCP port with TLS, under a certificate for 127.0.0.1 that is made for this test. Clients trust it with the
   * server's property `tls`, and need no certificate of their own.
   */
  readonly tls?: 'self-signed';
  /**
   * Passwords of the users that can log in by SASL DIGEST-MD5.
   * @example
   * await using server = await startServer({ users: { bob: 'secret' } });
   * await using zk = await server.connect({ sasl: digestMd5({ username: 'bob', password: 'secret' }) });
   */
  readonly users?: Readonly<Record<string, string>>;
  /** Settings of the server, by their names in zoo.cfg. */
  readonly config?: FlatSettings;
  /**
   * Reaction to sessions that are still open when the server is closed.
   * @default 'warn'
   */
  readonly leaks?: LeakPolicy;
}

/** Defaults for tests: short timeouts within the ensemble, long ones for clients, all features enabled. */
export const testSettings: FlatSettings = {
  tickTime: 200,
  minSessionTimeout: 400,
  maxSessionTimeout: 120_000,
  initLimit: 50,
  syncLimit: 25,
  maxClientCnxns: 0,
  extendedTypesEnabled: true,
};

/** Id and name of a standalone server. */
export const standalone = { sid: 1, host: 'server' } as const;

/** A standalone server inside a test, see `startServer`. */
export class TestServer extends TestService {
  readonly #server: TestedServer;

  /** @internal */
  constructor(world: World, server: TestedServer, options: ServerOptions) {
    super(world, options);
    this.#server = server;
    world.servers.push(server);
  }

  /** Connection string for clients in other processes. Throws if there is no TCP port: see `listen`. */
  get connectString(): string {
    const { port } = this.#server;
    if (port !== undefined) return `127.0.0.1:${port}`;
    throw new Error('this server has no port: use connect(), or open one with listen() or startServer({ tcp: true })');
  }

  /** Opens a TCP port and returns the connection string. */
  async listen(): Promise<string> {
    await this.#server.listen(this.world.tls);
    return this.connectString;
  }

  // Starting and stopping the server.

  /** True while the server runs; false after `stop` or `kill`. */
  get isUp(): boolean {
    return this.#server.role !== 'down';
  }

  /** Shuts the server down. After `start`, it has its sessions and data again. */
  async stop(): Promise<void> {
    await this.#server.end('finish');
  }

  /** Ends the server like `kill -9`: everything that was not on disk is lost. */
  async kill(): Promise<void> {
    await this.#server.end('drop');
  }

  /** Starts the server again after `stop` or `kill`. */
  async start(): Promise<void> {
    await this.#server.start();
  }

  /** Stops the server and starts it again; with `wipe`, on an empty disk. */
  async restart({ wipe = false } = {}): Promise<void> {
    await this.#server.end('finish');
    if (wipe) this.#server.wipe();
    await this.#server.start();
  }

  /** Freezes the server: it accepts connections and keeps them open, but answers nothing. */
  pause(): void {
    this.#server.pause();
  }

  /** Lets a server that `pause` has frozen run again. */
  resume(): void {
    this.#server.resume();
  }

  /** Cuts the network between a client of this test and the server: nothing arrives, and no side notices. */
  cutOff(client: Client): void {
    this.world.network.cut(this.world.ownerOf(client), [standalone.sid]);
  }

  /** Repairs the network. */
  heal(): void {
    this.world.network.heal();
  }

  /** @internal */
  protected get engine(): Engine {
    const { engine } = this.#server;
    if (engine === undefined) throw new Error('the test server is down');
    return engine;
  }
}

/** A standalone server with its disk in memory, not yet started. */
export function serverInMemory(world: World, options: ServerOptions): TestServer {
  const settings = { ...testSettings, ...options.config };
  const server = new MemoryServer(world, {
    ...standalone,
    options: (startedAt) => world.platform.coreOptions(settings, { sid: standalone.sid, startedAt }),
  });
  return new TestServer(world, server, options);
}

/** Starts a new server, and closes it when that fails. */
export async function launchServer(server: TestServer, { tcp }: ServerOptions): Promise<TestServer> {
  try {
    await server.start();
    if (tcp === true) await server.listen();
    return server;
  } catch (error) {
    await server.close();
    throw error;
  }
}
