// Classifies how a request arrived: locally, over TLS, or through a container's published port. The API refuses all others.

import type { FastifyRequest } from 'fastify';
import type { Config } from '@corral/config';
import { arrivalOf, namesLoopback } from '../../common/arrival.ts';
import type { Arrival } from '../../common/arrival.ts';
import { Refusal } from '../../common/refusal.ts';

export interface Channel extends Arrival {
  /** The caller is neither local nor secure, so it has no identity until it shows the token of `console.linkPort`. */
  readonly needsLink: boolean;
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
  const arrival = arrivalOf(request, config);
  if (arrival.isLocal || arrival.isSecure) return { ...arrival, needsLink: false };
  if (config.adminPortUnification) throw new Refusal(403, useHttps);
  if (config.consoleLinkPort === undefined || !namesLoopback(request)) throw new Refusal(403, needsTls);
  // The peer is the container's gateway, from which anyone may arrive.
  return { ...arrival, address: '', needsLink: true, subject: undefined };
}
