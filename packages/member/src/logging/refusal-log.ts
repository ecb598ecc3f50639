// A refused client often sees only a closed connection, so the log says why: one line a minute for each address and reason.

import { RepeatedNotes } from '@corral/core';
import type { ClientRefusal, Probe } from '@corral/core';
import type { Logger } from '@corral/platform';
import { limits } from '@corral/protocol';

/** Log level and text for each reason to refuse a client. Reasons that occur in a healthy ensemble log as info. */
const refusals: Readonly<Record<ClientRefusal, readonly [level: 'info' | 'warn', reason: string]>> = {
  noLeader: ['info', 'this server is not part of a quorum'],
  stalled: ['info', 'this server has a stalled disk'],
  behind: ['info', 'this server has fallen behind the quorum'],
  restoring: ['info', 'this server is restoring a snapshot'],
  leaderServes: ['info', 'this server is the leader, and leaderServes=no'],
  readOnly: ['info', 'this server is in read-only mode, which the client does not accept'],
  readOnlySession: ['info', 'this server is in read-only mode, and cannot validate the session'],
  laterZxid: [
    'info',
    'the client has seen a later zxid than this server; if the data was restored or wiped, restart the client',
  ],
  sessionExpired: ['info', 'the session has expired or was closed'],
  handshakeTimeout: ['info', 'the client sent no connect request within the timeout'],
  sessionPassword: ['warn', 'the session password is wrong'],
  sessionNotCreated: ['warn', 'the leader did not create the session'],
  authRequired: ['warn', 'the client has not authenticated with a required scheme'],
  malformed: ['warn', 'the client sent a packet that cannot be decoded'],
  unimplemented: ['warn', 'the client sent an unknown or disabled operation; TTL nodes need extendedTypesEnabled=true'],
  keeperHandshake: [
    'warn',
    'a ClickHouse client uses an unsupported setting; use_xid_64 needs keeper.extensions=true, the others must be off',
  ],
  keeperOperation: [
    'warn',
    'the client sent an operation of ClickHouse Keeper, which needs keeper.extensions=true on this server and on the leader',
  ],
  watches: ['warn', 'the watches of the reconnecting client exceed twice watchBytesMax or watchTotalBytesMax'],
  memory: ['warn', 'the unread replies or incomplete requests of the client use too much memory'],
  silent: ['info', 'the client has been silent for its session timeout'],
  silentBacklog: [
    'warn',
    'the client has been silent for most of its session timeout, and requests that a budget has delayed are left',
  ],
  backlog: [
    'warn',
    `the unread replies of the client exceed ${limits.unreadBytesMax} bytes, or its thread's share of clientOutputBytesMax`,
  ],
};

/** The first four bytes of an HTTP request, read as the length of a frame. Each is above 1 GiB. */
const httpLengths: ReadonlySet<number> = new Set(
  ['GET ', 'HEAD', 'POST', 'PUT ', 'PATCH', 'DELETE', 'OPTIONS', 'CONNECT', 'TRACE', 'PRI '].map((method) =>
    Buffer.from(method).readInt32BE(),
  ),
);

const httpAdvice =
  "a client sent an HTTP request to the client port, which speaks ZooKeeper's protocol; " +
  'the console, metrics and HTTP API are on the admin port (admin.serverPort, 8080 by default)';

export function refusalProbe(logger: Logger, requestBytesMax: number): Required<Pick<Probe, 'refused' | 'tooLong'>> {
  // One rate limiter per reason, so that the many refusals during an election cannot hide a rare one.
  const tables = new Map<string, RepeatedNotes>();
  const notesOf = (kind: string): RepeatedNotes => {
    if (!tables.has(kind))
      tables.set(kind, new RepeatedNotes((level, message, facts) => logger[level](facts, message)));
    return tables.get(kind)!;
  };
  return {
    refused(address, kind, facts) {
      const [level, reason] = refusals[kind];
      notesOf(kind).write(performance.now(), address, level, 'connection refused', { address, reason, ...facts });
    },
    tooLong(address, bytes, isAnswered = false) {
      if (httpLengths.has(bytes)) {
        notesOf('http').write(performance.now(), address, 'warn', httpAdvice, { address });
        return;
      }
      const announced = bytes > 0 ? `a request of ${bytes} bytes` : 'an invalid frame length';
      const outcome = isAnswered ? 'received BadArguments' : 'its connection was closed';
      const message = `a client sent ${announced}, and ${outcome}: jute.maxbuffer allows ${requestBytesMax}`;
      notesOf('tooLong').write(performance.now(), address, 'warn', message, { address });
    },
  };
}
