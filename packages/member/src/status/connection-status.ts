// The statistics of one client connection, as `cons` and the AdminServer report them.

import type { Connection } from '@corral/core';
import { opName, ops } from '@corral/protocol';
import type { ConnectionStatus } from './server-status.ts';

export function connectionStatus(connection: Connection, address: string): ConnectionStatus {
  const { session, latency } = connection;
  const name = opName(connection.lastOpcode);
  return {
    address,
    name: connection.name,
    secure: connection.isSecure,
    interestOps: connection.stalled === 'no' ? 1 : 0,
    outstanding: connection.waiting.length,
    received: connection.packetsReceived,
    sent: connection.packetsSent,
    sessionId: session?.id ?? 0n,
    lastOperation: name === undefined ? (session === undefined ? 'NA' : 'SESS') : ops[name].short,
    establishedAt: connection.openedWall,
    sessionTimeoutMs: session?.timeoutMs ?? 0,
    lastCxid: connection.lastXid,
    lastZxid: connection.lastZxid,
    lastResponseAt: Math.round(connection.lastReplyAt),
    lastLatency: latency.last,
    minLatency: latency.count === 0 ? 0 : latency.min,
    avgLatency: Math.floor(latency.sum / Math.max(1, latency.count)),
    maxLatency: latency.max,
  };
}
