// The listener's view of a client connection, independent of the thread that owns the socket.

import type { Socket } from 'node:net';
import type { Link, LinkEvents } from '@corral/core';
import type { Handle } from './handles.ts';
import type { TlsMode, TlsInfo } from './tls.ts';

export interface Client {
  readonly link: Link & { readonly id: number };
  /** The client's IP address, without the port. */
  readonly address: string;
  readonly port: number;
  /** Sends text with backpressure, then closes the connection. */
  sendText(pieces: Iterable<string>): Promise<void>;
}

export type Remote = Pick<Client, 'address' | 'port'>;

export type ClientEvents = Omit<LinkEvents, 'ended'>;

const ignore = (): void => undefined;

/** For a socket that is opened only to be closed. */
export const unheard: ClientEvents = { received: ignore, drained: ignore, answered: ignore, closed: ignore };

/** Starts serving a socket under this connection id. No event fires before it returns. */
export type Open = (id: number, events: ClientEvents) => Client;

/** A socket, or a proxy for one that another thread owns. */
export interface PendingSocket {
  readonly remoteAddress?: string | undefined;
  destroy(): unknown;
  on(event: 'error', listener: () => void): unknown;
}

export interface Handshake {
  readonly caller: PendingSocket;
  /** Resolves when the TLS handshake succeeds; otherwise rejects with the reason. */
  readonly done: Promise<{ readonly tlsInfo: TlsInfo; readonly open: Open }>;
}

/** Serves accepted sockets, on the main thread or on client threads. */
export interface Sockets {
  /** Serves a plaintext connection on a raw TCP handle, which avoids the cost of a `Socket`. */
  bare(handle: Handle, remote: Remote): Open;
  plain(accepted: Socket): Open;
  handshake(accepted: Socket, tlsMode: TlsMode): Handshake;
}

/** Formats a client's address and port, such as `127.0.0.1:53852` or `[::1]:53852`. */
export const endpointOf = ({ address, port }: Client): string =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;

/** Converts an IPv4-mapped IPv6 address to IPv4. */
export const plainAddress = (address: string): string =>
  address.startsWith('::ffff:') && address.includes('.') ? address.slice(7) : address;

export const remoteOf = ({ remoteAddress = '', remotePort = 0 }: Socket): Remote => ({
  address: plainAddress(remoteAddress),
  port: remotePort,
});

export function joined(a: Uint8Array, b: Uint8Array): Uint8Array {
  const all = new Uint8Array(a.length + b.length);
  all.set(a);
  all.set(b, a.length);
  return all;
}
