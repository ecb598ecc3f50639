// The common part of the servers of a test, wherever they keep their data: a door for clients, a TCP port for other
// processes, and facts about the running core.

import type { Engine } from '@corral/core';
import { formatZxid } from '@corral/protocol';
import type { Credentials } from '@corral/server/authority';
import type { Door } from '../network/acceptor.ts';
import type { PlatformWithPorts, Port } from './platform.ts';
import type { ServerRole } from './world.ts';

export abstract class AnyServer {
  abstract readonly door: Door;
  readonly #platform: PlatformWithPorts;
  #tcp: Port | undefined;

  protected constructor(platform: PlatformWithPorts) {
    this.#platform = platform;
  }

  /** The core while it runs. */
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

  /** Answer to `srvr` on the TCP port, for servers without an admin part. */
  protected srvr: (() => string) | undefined = () =>
    srvrText(this.engine, this.role, this.isServing, this.door.connections.size);

  get port(): number | undefined {
    return this.#tcp?.port;
  }

  async listen(tls: Credentials | undefined): Promise<number> {
    if (this.#tcp !== undefined) return this.#tcp.port;
    this.#tcp = this.#platform.portFor(this.door, this.srvr, tls);
    return this.#tcp.listen();
  }

  protected async closePort(): Promise<void> {
    await this.#tcp?.close();
  }
}

// The one four-letter word that servers in memory answer on their TCP ports: tools ask it to see who leads and how far a
// server is.

const modes: Readonly<Partial<Record<ServerRole, string>>> = {
  alone: 'standalone',
  leading: 'leader',
  following: 'follower',
  observing: 'observer',
};

/** As a server writes it. Latencies are not measured here: time is what the test makes it. */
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
