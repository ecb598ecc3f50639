// The origin of a request: its address, transport and certificate.

import { TLSSocket } from 'node:tls';
import type { FastifyRequest } from 'fastify';
import type { FileAccess } from '@corral/admin-client';
import type { Config } from '@corral/config';
import { isLocalCaller, isLoopbackAddress } from '@corral/platform';
import { callerAddressOf, isProxied, lastEntryOf, peerOf } from './caller-address.ts';
import { fileAccessOf } from './file-access.ts';
import { subjectAt } from './https.ts';
import { hostNameOf } from './known-hosts.ts';

export interface Arrival {
  /** The caller's IP address; empty if a proxy hides it. */
  readonly address: string;
  /** The caller is on this machine and not behind a proxy. */
  readonly isLocal: boolean;
  /** The caller uses HTTPS. */
  readonly isSecure: boolean;
  /** Subject of the caller's certificate. */
  readonly subject: string | undefined;
  /** Set if the caller came through an admin socket. */
  readonly files?: FileAccess | undefined;
}

/** A proxy that adds no header is still detected by the Host that it forwards. */
export function namesLoopback(request: FastifyRequest): boolean {
  const host = hostNameOf(request.headers.host ?? 'localhost');
  return !isProxied(request) && (host === 'localhost' || isLoopbackAddress(host));
}

export function arrivalOf(request: FastifyRequest, config: Config): Arrival {
  const files = fileAccessOf(request);
  if (files !== undefined)
    return { address: peerOf(request), isLocal: true, isSecure: false, subject: undefined, files };
  const isPeerLocal = isLoopbackAddress(peerOf(request));
  const hasTls = request.socket instanceof TLSSocket;
  const isLocal = isLocalCaller(peerOf(request), config) && namesLoopback(request);
  const protocol = lastEntryOf(request.headers['x-forwarded-proto']);
  const address = callerAddressOf(request, config);
  return {
    address: !isLocal && isLoopbackAddress(address) ? '' : address,
    isLocal,
    isSecure: protocol === '' ? hasTls : protocol === 'https' && (hasTls || isPeerLocal || config.useForwardedFor),
    // Ignore the client certificate of a proxied request: it identifies the proxy, not the caller.
    subject: isProxied(request) ? undefined : subjectAt(request.socket),
  };
}
