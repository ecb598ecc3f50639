// HTTPS for the AdminServer: runs the TLS handshake of net/tls.ts, then passes the socket to the HTTP server.

import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { Handshakes, acceptTls } from '@corral/member';
import type { HandshakeOptions } from '@corral/member';
import { chainOf, dropsCa } from '@corral/security';
import type { Tls } from '@corral/security';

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
  /** The port is open as the client port is: handshakes yield to requests, and a certificate must stay valid. */
  readonly acceptsClients?: boolean;
}

const recheckMs = 500;

/**
 * Closes the connections whose certificate is no longer valid: before each request, and in the middle of a stream.
 * Returns the function that adds a connection.
 */
function recheckCertificates(server: Server): (socket: Socket, isValid: () => boolean) => void {
  const checks = new WeakMap<Socket, () => boolean>();
  const check = (socket: Socket): void => {
    if (checks.get(socket)?.() !== false) return;
    subjects.delete(socket);
    socket.destroy();
  };
  server.prependListener('request', ({ socket }: IncomingMessage) => check(socket));
  return (socket, isValid) => {
    checks.set(socket, isValid);
    const timer = setInterval(() => check(socket), recheckMs).unref();
    socket.once('close', () => clearInterval(timer));
  };
}

/** Adds TLS to an HTTP server: its listeners receive each connection only after the handshake. */
export function serveHttps(server: Server, options: HttpsOptions): Handshakes {
  const { tls, isUnified, plainAccepted, acceptsClients = false } = options;
  const recheck = recheckCertificates(server);
  const handshakes = new Handshakes(options);
  const listeners = server.listeners('connection') as ((socket: Socket) => void)[];
  server.removeAllListeners('connection').on('connection', (raw: Socket) => {
    const trust = tls.contextOptions();
    const accepting = acceptTls(raw, tls, { isUnified, refusals, isPaced: acceptsClients });
    handshakes.run(raw, accepting, ({ socket, isSecure, subject, chain }) => {
      if (socket.destroyed) return;
      if (!isSecure) plainAccepted();
      if (subject !== undefined && socket instanceof TLSSocket) {
        subjects.set(socket, subject);
        const isRevoked = (): boolean => chain !== undefined && tls.revokes(chain);
        // HTTP has no session to lose, so this port can afford to ask more than the client port does.
        const expiresAt = acceptsClients ? (chain ?? chainOf(socket, trust)).expiresAt : Infinity;
        const isOutdated = (): boolean => Date.now() > expiresAt || dropsCa(trust, tls.contextOptions());
        recheck(socket, () => !isRevoked() && !(acceptsClients && isOutdated()));
      }
      for (const listener of listeners) listener.call(server, socket);
      socket.resume();
    });
  });
  return handshakes;
}
