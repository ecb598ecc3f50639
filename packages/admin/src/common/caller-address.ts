// Determines the address of an admin server caller from the socket and proxy headers.

import { isIP } from 'node:net';
import type { FastifyRequest } from 'fastify';
import type { Config } from '@corral/config';
import { isLocalCaller, isLoopbackAddress } from '@corral/platform';
import { fileAccessOf } from './file-access.ts';

const proxyHeaders = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip'];

export const isProxied = ({ headers }: FastifyRequest): boolean =>
  proxyHeaders.some((name) => headers[name] !== undefined);

/** A caller at an admin socket counts as one from 127.0.0.1. */
export const peerOf = (request: FastifyRequest): string =>
  fileAccessOf(request) === undefined ? (request.socket.remoteAddress ?? '').replace(/^::ffff:/, '') : '127.0.0.1';

/** The last entry of a header that proxies append to: the nearest proxy wrote it. */
export function lastEntryOf(header: string | string[] | undefined): string {
  return (Array.isArray(header) ? header.join(',') : (header ?? '')).split(',').at(-1)?.trim() ?? '';
}

/**
 * The peer address, or X-Forwarded-For if that is enabled. Empty if a local proxy hides the caller, so the result is a
 * loopback address only for a truly local caller.
 */
export function callerAddressOf(request: FastifyRequest, config: Config): string {
  const peer = peerOf(request);
  if (fileAccessOf(request) !== undefined) return peer;
  const last = lastEntryOf(request.headers['x-forwarded-for']);
  const isForwarded = config.useForwardedFor && isIP(last) !== 0;
  const address = isForwarded ? last : peer;
  const isLocal = isLocalCaller(peer, config) && (isForwarded ? isLocalCaller(last, config) : !isProxied(request));
  return isLoopbackAddress(address) && !isLocal ? '' : address;
}
