// Binds an HTTP server to the addresses of a host.

import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import type { FastifyInstance } from 'fastify';
import { addressesToBind, unboundWarning } from '@corral/member';
import type { BindOptions } from '@corral/member';

export interface AdminServer {
  /** The URL that the HTTP server listens on, with the port that was actually bound. */
  readonly url: string;
  readonly port: number;
  readonly addresses: readonly string[];
  close(): Promise<void>;
}

export async function listen(
  app: FastifyInstance,
  host: string,
  port: number,
  options: BindOptions = {},
  scheme = 'http',
): Promise<AdminServer> {
  // Fastify binds every address of `localhost` by itself, but only the first would have TLS.
  const isLeftToFastify = host === 'localhost' && scheme === 'http' && options.isIpv4Only !== true;
  const { main = host, added } = isLeftToFastify ? {} : await addressesToBind(host, options);
  await app.listen({ host: main, port });
  const bound = app.server.address() as AddressInfo;
  const second = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
    app.server.emit('connection', socket),
  );
  if (added !== undefined) {
    second.on('error', (error) => options.warn?.(unboundWarning(host, added, error)));
    await once(second.listen(bound.port, added), 'listening').catch(() => undefined);
  }
  const close = (): Promise<void> => {
    second.close();
    return app.close();
  };
  const shownHost = bound.family === 'IPv6' ? `[${bound.address}]` : bound.address;
  const addresses = [
    ...(app.addresses() as AddressInfo[]).map(({ address }) => address),
    ...(second.listening ? [added!] : []),
  ];
  return { url: `${scheme}://${shownHost}:${bound.port}`, port: bound.port, addresses, close };
}
