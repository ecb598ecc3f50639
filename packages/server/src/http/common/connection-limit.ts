// A port for everybody is not closed by whoever holds all its connections: the oldest makes room for the newest.

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Node reads on while requests wait for their turn, so behind an answer that never ends they would fill the memory. */
export const pipelinedMax = 100;

/** Keeps at most `max` connections of a server; of those that wait for something the oldest goes first. */
export function makeRoom(server: Server, max: number): void {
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
