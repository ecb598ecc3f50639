// The statistics of one client connection, as `cons` and the AdminServer report them.

import type { Connection } from '@corral/core';
import { opName, ops } from '@corral/protocol';
import type { ConnectionStatus } from './server-status.ts';

export function connectionStatus(connection: Connection, address: string): ConnectionStatus {
  const { session } = connection;
  const name = opName(connection.lastOpcode);
  const sent = Math.max(1, connection.packetsSent);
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
    lastLatency: connection.lastLatency,
    minLatency: connection.minLatency === Infinity ? 0 : connection.minLatency,
    avgLatency: Math.round(connection.totalLatency / sent),
    maxLatency: connection.maxLatency,
  };
}
