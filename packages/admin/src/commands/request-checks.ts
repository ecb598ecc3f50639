// Checks the method, Host and Origin of every request before its handler runs, and answers OPTIONS.

import { quote } from '@corral/config';
import { RepeatedNotes } from '@corral/core';
import type { Logger } from '@corral/platform';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { peerOf } from '../common/caller-address.ts';
import { crossSiteRefusal, isFromBrowser, mayBeFromPage } from '../common/cross-site.ts';
import type { KnownHosts } from '../common/known-hosts.ts';
import { pathOf } from '../common/links.ts';
import { Refusal } from '../common/refusal.ts';
import { commands } from './commands.ts';

export type Warn = Logger['warn'];

export const metricsPaths = ['/metrics', '/metrics/'];
export const readinessPaths = ['/readyz', '/health'];

const methods = ['GET', 'HEAD', 'POST'];
const publicCommands = new Set(commands.flatMap(({ name, aliases, guard }) => (guard ? [] : [name, ...aliases])));

/** Installs the method, Host and Origin checks on `app`. Without `hosts`, every host name is accepted. */
export function checkRequests(
  app: FastifyInstance,
  hosts: KnownHosts | undefined,
  commandUrl: string,
  warn: Warn | undefined,
): void {
  const notes = new RepeatedNotes((_, message, fields) => warn?.(fields, message));
  app.addHook('onRequest', async (request, reply) => {
    reply.header('x-content-type-options', 'nosniff').header('cache-control', 'no-store');
    const refusal = methodRefusal(request) ?? crossSiteRefusal(request, hosts, allowsAnyHost(request, commandUrl));
    if (refusal === undefined) return;
    const fields = { address: peerOf(request), host: quote(request.headers.host ?? ''), reason: refusal.message };
    notes.write(performance.now(), `${fields.address} ${fields.reason}`, 'warn', 'HTTP request refused', fields);
    throw refusal;
  });
  app.setNotFoundHandler((request, reply) => {
    const url = pathOf(request);
    const allowed =
      request.method === 'OPTIONS'
        ? methods.filter((method) => url === '*' || app.findRoute({ method, url }) !== null)
        : [];
    if (allowed.length > 0) return reply.header('allow', [...allowed, 'OPTIONS'].join(', ')).send();
    return reply.code(404).type('text/plain').send('Not found\n');
  });
}

function methodRefusal({ method, is404 }: FastifyRequest): Refusal | undefined {
  if (!is404 || method === 'OPTIONS' || methods.includes(method)) return undefined;
  return method === 'TRACE'
    ? new Refusal(403, 'TRACE is not allowed')
    : new Refusal(405, 'Only GET, HEAD, POST and OPTIONS are allowed');
}

/**
 * True if the request is exempt from the Host check: probes unless clearly from a browser, and monitoring data unless
 * possibly from a web page. Node data, client lists and changes never are, since a proxy may strip browser headers.
 */
function allowsAnyHost(request: FastifyRequest, commandUrl: string): boolean {
  if (request.is404) return request.method === 'OPTIONS';
  const route = request.routeOptions.url ?? '';
  const command = route === `${commandUrl}/:name` ? (request.params as { name: string }).name : '';
  // Match the whole URL of a readiness probe, because a query string can request the server's warnings.
  if (route === '/livez' || command === 'ruok' || readinessPaths.includes(request.url))
    return !isFromBrowser(request.headers);
  const pages = ['/', commandUrl, `${commandUrl}/`, ...metricsPaths, ...readinessPaths];
  return (pages.includes(route) || publicCommands.has(command)) && !mayBeFromPage(request.headers);
}
