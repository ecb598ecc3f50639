// Limits HTTP connections by evicting the oldest, so that one caller cannot lock others out by holding them all.

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Maximum pipelined requests per connection. Node keeps reading them, so they could fill memory behind a stream. */
export const pipelinedMax = 100;

/** Above `max` connections, closes the oldest idle one, or else the oldest. */
export function limitConnections(server: Server, max: number): void {
  const open = new Set<Socket>();
  /** The number of requests without a complete answer. */
  const unanswered = new WeakMap<Socket, number>();
  const countOf = (socket: Socket): number => unanswered.get(socket) ?? 0;
  server.on('connection', (socket: Socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
    if (open.size <= max) return;
    const idle = [...open].find((candidate) => candidate !== socket && countOf(candidate) === 0);
    (idle ?? [...open][0])?.destroy();
  });
  server.on('request', ({ socket }: IncomingMessage, response: ServerResponse) => {
    unanswered.set(socket, countOf(socket) + 1);
    response.once('close', () => unanswered.set(socket, countOf(socket) - 1));
    if (countOf(socket) > pipelinedMax) socket.destroy();
  });
}
