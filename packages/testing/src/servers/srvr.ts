// The one four-letter word that servers in memory answer on their TCP ports: tools ask it to see who leads and how far a
// server is.

import type { Engine } from '@corral/core';
import { formatZxid } from '@corral/protocol';
import type { ServerRole } from './world.ts';

const modes: Readonly<Partial<Record<ServerRole, string>>> = {
  alone: 'standalone',
  leading: 'leader',
  following: 'follower',
  observing: 'observer',
};

/** As a server writes it. Latencies are not measured here: time is what the test makes it. */
export function srvrText(engine: Engine | undefined, role: ServerRole, isServing: boolean, clients: number): string {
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
