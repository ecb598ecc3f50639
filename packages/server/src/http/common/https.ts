// HTTPS for the AdminServer: runs the TLS handshake of net/tls.ts, then passes the socket to the HTTP server.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { Handshakes } from '../../net/handshakes.ts';
import type { HandshakeOptions } from '../../net/handshakes.ts';
import { acceptTls } from '../../net/tls.ts';
import type { Tls } from '../../security/tls-context.ts';

const refusals = {
  needsTls: 'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\nThis port requires HTTPS.\n',
  certificate: (reason: string) =>
    `HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Type: text/plain\r\n\r\nThis client is refused: ${reason}.\n`,
};

const subjects = new WeakMap<Socket, string>();

/** Subject of the certificate that the caller has shown. */
export const subjectAt = (socket: Socket): string | undefined => subjects.get(socket);

export interface HttpsOptions extends HandshakeOptions {
  readonly tls: Tls;
  readonly isUnified: boolean;
  readonly plainAccepted: () => void;
}

/** Adds TLS to an HTTP server: its listeners receive each connection only after the handshake. */
export function serveHttps(server: Server, options: HttpsOptions): Handshakes {
  const { tls, isUnified, plainAccepted } = options;
  const handshakes = new Handshakes(options);
  const listeners = server.listeners('connection') as ((socket: Socket) => void)[];
  server.removeAllListeners('connection').on('connection', (raw: Socket) => {
    handshakes.run(raw, acceptTls(raw, tls, { isUnified, refusals }), ({ socket, isSecure, subject }) => {
      if (socket.destroyed) return;
      if (!isSecure) plainAccepted();
      if (subject !== undefined) subjects.set(socket, subject);
      for (const listener of listeners) listener.call(server, socket);
      socket.resume();
    });
  });
  return handshakes;
}
