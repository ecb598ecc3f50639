// A test server with real files and sockets: packages/server, run in this process. Clients connect through a proxy, so
// that faults can be injected as for an in-memory server.

import { cpSync, renameSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { join } from 'node:path';
import type { FlatSettings } from '@corral/config';
import type { Engine } from '@corral/core';
import type { HeldPorts } from '@corral/member';
import type { SessionId } from '@corral/protocol';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { Acceptor } from '../network/acceptor.ts';
import type { Opener } from '../network/acceptor.ts';
import { BaseServer } from './base-server.ts';
import type { TestedServer, World } from './world.ts';

export interface DiskServerParts {
  readonly sid: number;
  readonly host: string;
  readonly dir: string;
  readonly settings: FlatSettings;
  /** The quorum and election ports from this member's `server.N` line, already bound. */
  readonly held: HeldPorts;
}

const unsupported = (what: string): Error => new Error(`${what} needs storage: 'memory'`);

export class DiskServer extends BaseServer implements TestedServer {
  readonly sid: number;
  readonly host: string;
  readonly acceptor: Acceptor;
  protected override srvr = undefined;
  readonly #parts: DiskServerParts;
  readonly #world: World;
  #running: RunningServer | undefined;

  constructor(world: World, parts: DiskServerParts) {
    super(world.platform);
    this.#world = world;
    this.#parts = parts;
    this.sid = parts.sid;
    this.host = parts.host;
    this.acceptor = new Acceptor(
      world.trafficOf(this.sid),
      forwardTo(() => this.#running!.port),
    );
  }

  get engine(): Engine | undefined {
    return this.#running?.server.host.engine;
  }

  async start(): Promise<void> {
    if (this.#running !== undefined) return;
    const { dir: dataDir, settings, held } = this.#parts;
    const running = await startServer({ ...settings, dataDir, clientPort: 0 }, held);
    this.#running = running;
    this.acceptor.isOpen = true;
    this.#world.emit({ type: 'up', server: this.sid });
    void running.server.ended.then((reason) => {
      if (reason !== undefined) this.#world.emit({ type: 'halted', server: this.sid, reason });
      if (this.#running === running) this.#ended();
    });
  }

  async end(how: 'finish' | 'drop'): Promise<void> {
    if (this.#running === undefined) return;
    if (how === 'drop') await this.#kill(this.#running);
    else await this.#running.stop();
    this.#ended();
  }

  /**
   * Simulates kill -9 in this process: disconnects clients and peers, copies the data files, shuts down, and restores
   * the copy.
   */
  async #kill(running: RunningServer): Promise<void> {
    this.acceptor.shut();
    const files = join(running.server.config.dataDir, 'version-2');
    const kept = `${files}.killed`;
    cpSync(files, kept, { recursive: true });
    running.server.host.ports?.network.close();
    await running.stop();
    rmSync(files, { recursive: true });
    renameSync(kept, files);
  }

  #ended(): void {
    if (this.#running === undefined) return;
    this.#running = undefined;
    this.acceptor.shut();
    this.#world.emit({ type: 'down', server: this.sid });
  }

  wipe(): void {
    rmSync(join(this.#parts.dir, 'version-2'), { recursive: true, force: true });
  }
  pause(): void {
    throw unsupported('pause()');
  }
  resume(): void {
    // There is nothing to resume: a server with real files cannot be paused.
  }
  slowDown(delayMs: number): void {
    if (delayMs > 0) throw unsupported('lag()');
  }

  expire(session: bigint): boolean {
    const host = this.#running?.server.host;
    if (host === undefined) return false;
    host.step({ kind: 'tick' });
    const isDone = host.engine.pipeline.expireNow(session as SessionId);
    host.step({ kind: 'tick' });
    return isDone;
  }

  async dispose(): Promise<void> {
    this.acceptor.shut();
    await this.end('finish');
    await this.closePort();
    for (const server of this.#parts.held.values()) server.close();
  }
}

/** Proxies each connection to the server's TCP port. */
function forwardTo(port: () => number): Opener {
  return (connection) => {
    const socket = connect({ port: port(), host: '127.0.0.1', noDelay: true });
    socket.on('data', (bytes: Uint8Array) => connection.sent(bytes));
    socket.on('error', () => socket.destroy()); // the close event follows
    socket.on('close', () => connection.close());
    return {
      received: (bytes) => socket.write(bytes),
      drained: () => undefined,
      closed: () => socket.destroy(),
    };
  };
}

/** Binds a free loopback port and holds it until the server takes it over. */
export async function holdPort(held: HeldPorts): Promise<number> {
  const server: Server = createServer((socket) => socket.destroy());
  server.unref();
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ port: 0, host: '127.0.0.1' }, resolve);
  });
  const { port } = server.address() as AddressInfo;
  held.set(port, server);
  return port;
}
