// Base class of the in-memory and on-disk test servers: client connections, the optional TCP port, and the current
// role.

import type { Credentials } from '@corral/authority';
import type { Engine } from '@corral/core';
import { formatZxid } from '@corral/protocol';
import type { Acceptor } from '../network/acceptor.ts';
import type { PlatformWithPorts, Port } from './platform.ts';
import type { ServerRole } from './world.ts';

export abstract class BaseServer {
  abstract readonly acceptor: Acceptor;
  readonly #platform: PlatformWithPorts;
  #tcp: Port | undefined;

  protected constructor(platform: PlatformWithPorts) {
    this.#platform = platform;
  }

  /** The server's state engine; undefined while the server is down. */
  abstract get engine(): Engine | undefined;

  get role(): ServerRole {
    const { engine } = this;
    if (engine === undefined) return 'down';
    const state = engine.zab?.state ?? 'alone';
    return state === 'leaving' ? 'looking' : state;
  }

  get isServing(): boolean {
    return this.engine?.isServing ?? false;
  }

  /** Builds the reply to `srvr`; undefined if the server handles four-letter words itself. */
  protected srvr: (() => string) | undefined = () =>
    srvrText(this.engine, this.role, this.isServing, this.acceptor.connections.size);

  get port(): number | undefined {
    return this.#tcp?.port;
  }

  async listen(tls: Credentials | undefined): Promise<number> {
    if (this.#tcp !== undefined) return this.#tcp.port;
    this.#tcp = this.#platform.portFor(this.acceptor, this.srvr, tls);
    return this.#tcp.listen();
  }

  protected async closePort(): Promise<void> {
    await this.#tcp?.close();
  }
}

// In-memory servers support one four-letter word, `srvr`, from which tools read the mode and the last zxid.

const modes: Readonly<Partial<Record<ServerRole, string>>> = {
  alone: 'standalone',
  leading: 'leader',
  following: 'follower',
  observing: 'observer',
};

/** The reply to `srvr`. Latencies are always 0, because time may be virtual. */
function srvrText(engine: Engine | undefined, role: ServerRole, isServing: boolean, clients: number): string {
  const mode = modes[role];
  if (engine === undefined || mode === undefined || !isServing)
    return 'This ZooKeeper instance is not currently serving requests\n';
  const { stats, tree } = engine.inspect();
  return [
    'Zookeeper version: corral-testing, in memory',
    'Latency min/avg/max: 0/0/0',
    `Received: ${stats.packetsReceived}`,
    `Sent: ${stats.packetsSent}`,
    `Connections: ${clients}`,
    `Outstanding: ${engine.outstandingCount}`,
    `Zxid: ${formatZxid(tree.lastZxid)}`,
    `Mode: ${mode}`,
    `Node count: ${tree.count}`,
    '',
  ].join('\n');
}
