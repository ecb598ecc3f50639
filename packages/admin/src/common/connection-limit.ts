// Limits HTTP connections by evicting one, so that one caller cannot lock others out by holding them all.

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { RepeatedNotes } from '@corral/core';
import type { Logger } from '@corral/platform';
import { subjectAt } from './https.ts';

/** Maximum pipelined requests per connection. Node keeps reading them, so they could fill memory behind a stream. */
export const pipelinedMax = 100;

/** An address may have this share of the connections before it counts as the cause. */
const modestShare = 1 / 16;

function ofBusiestAddress(sockets: readonly Socket[]): Socket[] {
  const byAddress = new Map<string | undefined, Socket[]>();
  for (const socket of sockets)
    byAddress.set(socket.remoteAddress, [...(byAddress.get(socket.remoteAddress) ?? []), socket]);
  return [...byAddress.values()].reduce((most, one) => (one.length > most.length ? one : most), []);
}

/**
 * If callers without a certificate hold more than the quarter that streams leave free, the connections of their busiest
 * address. So a stranger displaces neither a backup nor the probe of another machine.
 */
function heldByStranger(open: readonly Socket[], max: number): Socket[] | undefined {
  const anonymous = open.filter((socket) => subjectAt(socket) === undefined);
  return anonymous.length > max / 4 ? ofBusiestAddress(anonymous) : undefined;
}

/** Event and change streams have their own limits, which leave room for other requests. */
const isStream = (response: ServerResponse): boolean =>
  /event-stream|ndjson/.test(String(response.getHeader('content-type')));

/**
 * Above `max` connections, closes the oldest idle one, or else the oldest that is no stream. If one address has many, it
 * is one of those. Logs every close at a limit.
 */
export function limitConnections(
  server: Server,
  max: number,
  warn: Logger['warn'] | undefined,
  favorsCertificates = false,
): void {
  const notes = new RepeatedNotes((_, message, fields) => warn?.(fields, message));
  const report = ({ remoteAddress: address = '' }: Socket, reason: string): void =>
    notes.write(performance.now(), `${address} ${reason}`, 'warn', 'HTTP connection closed', { address, reason });
  const open = new Set<Socket>();
  /** The responses that are not complete. */
  const unanswered = new WeakMap<Socket, Set<ServerResponse>>();
  const responsesOf = (socket: Socket): ServerResponse[] => [...(unanswered.get(socket) ?? [])];
  const candidatesAmong = (all: readonly Socket[]): readonly Socket[] => {
    const withoutStream = all.filter((socket) => !responsesOf(socket).some(isStream));
    const strangers = favorsCertificates ? (heldByStranger(withoutStream, max) ?? heldByStranger(all, max)) : undefined;
    if (strangers !== undefined) return strangers;
    // A stream that has ended no longer counts toward its limit, but its last bytes may stay unread.
    const others = withoutStream.length > max / 4 ? withoutStream : all;
    const busiest = ofBusiestAddress(others);
    if (busiest.length <= max * modestShare) return others;
    // A connection that is only kept alive costs its caller nothing, whereas a request may be a restore.
    return [...busiest, ...others.filter((socket) => unanswered.get(socket)?.size === 0)];
  };
  server.on('connection', (socket: Socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
    if (open.size <= max) return;
    const all = [...open].filter(({ destroyed }) => !destroyed);
    if (all.length <= max) return;
    const candidates = candidatesAmong(all);
    const idle = candidates.find((candidate) => candidate !== socket && responsesOf(candidate).length === 0);
    const oldest = idle ?? candidates[0];
    report(oldest, `more than ${max} connections are open`);
    oldest.destroy();
  });
  server.on('request', ({ socket }: IncomingMessage, response: ServerResponse) => {
    const responses = unanswered.get(socket) ?? new Set();
    unanswered.set(socket, responses.add(response));
    response.once('close', () => responses.delete(response));
    if (responses.size <= pipelinedMax || socket.destroyed) return;
    report(socket, `more than ${pipelinedMax} requests are pipelined`);
    socket.destroy();
  });
  // The framework's listener closes the socket, so this one comes first.
  server.prependListener('clientError', ({ code }: NodeJS.ErrnoException, socket: Socket) => {
    if (code !== 'ERR_HTTP_REQUEST_TIMEOUT' || socket.bytesRead === 0) return;
    report(
      socket,
      `the headers took over ${server.headersTimeout} ms, or the request over ${server.requestTimeout} ms`,
    );
  });
}
