// Classifies how a request arrived: locally, over TLS, or through a container's published port. The API refuses all others.

import { TLSSocket } from 'node:tls';
import type { FastifyRequest } from 'fastify';
import { callerAddressOf, isProxied, lastEntryOf, peerOf } from '../../common/caller-address.ts';
import { isLocalCaller, isLoopbackAddress } from '../../../util/addresses.ts';
import { subjectAt } from '../../common/https.ts';
import { hostNameOf } from '../../common/known-hosts.ts';
import { Refusal } from '../../common/refusal.ts';
import type { Config } from '../../../config/load.ts';

export interface Channel {
  /** The caller's IP address; empty if a proxy hides it. */
  readonly address: string;
  /** The caller is on this machine and not behind a proxy. */
  readonly isLocal: boolean;
  /** The caller uses HTTPS. */
  readonly isSecure: boolean;
  /** The caller is neither local nor secure, so it has no identity until it shows the token of `console.linkPort`. */
  readonly needsLink: boolean;
  /** Subject of the caller's certificate. */
  readonly subject: string | undefined;
}

const needsTls =
  'The console and the API answer other machines only over HTTPS and with a login: set admin.forceHttps=true, or use an ' +
  'SSH tunnel. For a container, publish this port with -p 127.0.0.1:8080:8080, give it the command ' +
  '"server --console-link 8080", and open the link that it prints. ' +
  'A proxy that terminates TLS has to send X-Forwarded-Proto. See docs/guide/develop/http-api.md. The admin commands are at /commands';

const useHttps =
  'The console and the API answer other machines only over HTTPS and with a login: use https:// on this same port';

/** Throws Refusal when the request came from another machine without TLS, unless `console.linkPort` allows that. */
export function channelOf(request: FastifyRequest, config: Config): Channel {
  const isPeerLocal = isLoopbackAddress(peerOf(request));
  const hasTls = request.socket instanceof TLSSocket;
  const host = hostNameOf(request.headers.host ?? 'localhost');
  // A proxy that adds no header is still detected by the Host that it forwards.
  const isDirect = !isProxied(request);
  const namesLoopback = isDirect && (host === 'localhost' || isLoopbackAddress(host));
  const isLocal = isLocalCaller(peerOf(request), config) && namesLoopback;
  const protocol = lastEntryOf(request.headers['x-forwarded-proto']);
  const isSecure = protocol === '' ? hasTls : protocol === 'https' && (hasTls || isPeerLocal || config.useForwardedFor);
  if (!isLocal && !isSecure) {
    if (config.adminPortUnification) throw new Refusal(403, useHttps);
    if (config.consoleLinkPort === undefined || !namesLoopback) throw new Refusal(403, needsTls);
    // The peer is the container's gateway, from which anyone may arrive.
    return { address: '', isLocal, isSecure, needsLink: true, subject: undefined };
  }
  const address = callerAddressOf(request, config);
  return {
    address: !isLocal && isLoopbackAddress(address) ? '' : address,
    isLocal,
    isSecure,
    needsLink: false,
    // Ignore the client certificate of a proxied request: it identifies the proxy, not the caller.
    subject: isDirect ? subjectAt(request.socket) : undefined,
  };
}
