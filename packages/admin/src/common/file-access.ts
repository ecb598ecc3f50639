// Remembers which connections came through an admin socket.

import type { Socket } from 'node:net';
import type { FastifyRequest } from 'fastify';
import type { FileAccess } from '@corral/admin-client';

const accesses = new WeakMap<Socket, FileAccess>();

export const noteFileAccess = (socket: Socket, access: FileAccess): void => void accesses.set(socket, access);

/** Undefined for a request that came over TCP. */
export const fileAccessOf = ({ socket }: FastifyRequest): FileAccess | undefined => accesses.get(socket);
