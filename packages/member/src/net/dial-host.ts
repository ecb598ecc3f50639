// Opens a TCP connection to a member through the shared resolver.

import { connect, isIP } from 'node:net';
import type { Socket, TcpNetConnectOpts } from 'node:net';
import { systemNames } from '@corral/protocol';

const recheckMs = 1000;

/** Connects over TCP. Aborts if the host's DNS address changes meanwhile, instead of waiting for a timeout. */
export function dialHost(options: TcpNetConnectOpts & { readonly host: string }): Socket {
  const { host } = options;
  const { resolver, lookup } = systemNames(process);
  const socket = connect({ ...options, lookup });
  if (isIP(host) !== 0) return socket;
  const dialed = new Set<string>();
  socket.on('lookup', (_, address) => dialed.add(address));
  const timer = setInterval(() => {
    if (dialed.size === 0) return;
    resolver.refresh(host, ({ addresses, error }) => {
      if (socket.connecting && error === undefined && !addresses.some((address) => dialed.has(address)))
        socket.destroy(new Error(`the DNS name ${host} has moved to ${addresses.join(', ')}`));
    });
  }, recheckMs);
  return socket.once('connect', () => clearInterval(timer)).once('close', () => clearInterval(timer));
}

/**
 * Describes a failed connection attempt. For a host with several addresses, Node reports an AggregateError without a
 * message.
 */
export const dialFailure = (error: Error): string =>
  error instanceof AggregateError ? (error.errors as Error[]).map(dialFailure).join('; ') : error.message;
