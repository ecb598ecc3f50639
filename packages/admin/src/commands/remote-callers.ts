// Decides which requests from other machines reach their route under admin.certificates=clients. A route or command
// that this file does not name needs an administrator. The route's own checks follow.

import { RepeatedNotes } from '@corral/core';
import type { ServerStatus } from '@corral/member';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { arrivalOf } from '../common/arrival.ts';
import { peerOf } from '../common/caller-address.ts';
import { consolePath } from '../common/links.ts';
import { Refusal } from '../common/refusal.ts';
import { callerOf, checkIdentity } from './command-callers.ts';
import type { Refused } from './command-callers.ts';
import { metricsPaths, readinessPaths } from './request-checks.ts';
import { auditEventOf, primaryNameOf, queryOf, sendOutcome } from './serve-command.ts';
import type { Reporters } from './serve-command.ts';
import { neededRights } from './snapshot-commands.ts';

export interface GuardOptions extends Reporters {
  /** True if a request to the HTTP API has a password, token or cookie that the server knows. Throws if it is wrong. */
  readonly hasLogin?: (request: FastifyRequest) => boolean;
}

/** `clients` have a valid certificate. `api` is also open to a login; each of its routes names the capability it needs. */
type Audience = 'anyone' | 'clients' | 'api' | 'administrators';

/** Probes and metrics. The pods of an ensemble ask each other for `server_stats` before one stops. */
const openCommands = new Set(['ruok', 'is_read_only', 'monitor', 'server_stats']);
const consoleRoutes = new Set(['/', consolePath.slice(0, -1), `${consolePath}*`]);

function audienceOf(request: FastifyRequest, command: string | undefined): Audience {
  // The client port tells every client the same, and the CLI finds the admin port by it, and then the admin socket.
  if (command === 'vote' || command === 'admin_socket') return 'clients';
  if (command !== undefined) return openCommands.has(command) ? 'anyone' : 'administrators';
  // HAProxy probes with OPTIONS, whose answer lists only methods.
  if (request.is404) return request.method === 'OPTIONS' ? 'anyone' : 'administrators';
  const route = request.routeOptions.url ?? '';
  if (route === '/livez' || metricsPaths.includes(route)) return 'anyone';
  if (readinessPaths.includes(route)) return 'verbose' in queryOf(request) ? 'administrators' : 'anyone';
  if (consoleRoutes.has(route)) return 'clients';
  return route.startsWith('/api/') ? 'api' : 'administrators';
}

const unidentified = (how: string): Refused => ({
  kind: 'refused',
  status: 401,
  error: 'Not authenticated',
  advice:
    `with admin.certificates=clients, other machines get only probes and metrics ${how}: use https:// on ` +
    'this port with a client certificate, such as admin.pem of corral init. On the server itself, use localhost',
});

function refusalOf(
  request: FastifyRequest,
  command: string | undefined,
  audience: Audience,
  facts: ServerStatus,
  { hasLogin }: GuardOptions,
): Refused | undefined {
  const { isLocal, isSecure, subject } = arrivalOf(request, facts.config);
  if (isLocal || audience === 'anyone') return undefined;
  // No password is checked that came in the clear.
  if (!isSecure) return unidentified('over plain HTTP');
  if (subject !== undefined && audience !== 'administrators') return undefined;
  if (audience === 'api') return hasLogin?.(request) === true ? undefined : unidentified('without an identity');
  const caller = callerOf(request, facts.config);
  const hasPassword = /^\s*(digest|sasl) /.test(caller.authorization ?? '');
  if (subject === undefined && !hasPassword) return unidentified('without an identity');
  // A certificate suffices here. The commands with a guard demand the header too, which no other site can add.
  const needed = Object.entries(neededRights).find(([name]) => name === command)?.[1] ?? 'inspect';
  return checkIdentity(facts, { ...caller, authorization: caller.authorization ?? 'ip' }, needed);
}

/** Call it before any route is added. */
export function guardRemoteCallers(app: FastifyInstance, facts: ServerStatus, options: GuardOptions): void {
  const notes = new RepeatedNotes((_, message, fields) => options.warn?.(fields, message));
  app.addHook('onRequest', async (request, reply) => {
    const isCommand = request.routeOptions.url === `${facts.config.adminCommandUrl}/:name`;
    const name = isCommand ? (request.params as { name: string }).name : undefined;
    const command = name === undefined ? undefined : primaryNameOf(name);
    const audience = isCommand && command === undefined ? 'administrators' : audienceOf(request, command);
    const refused = refusalOf(request, command, audience, facts, options);
    if (refused === undefined) return undefined;
    const fields = { address: peerOf(request), reason: refused.advice ?? refused.error };
    notes.write(performance.now(), `${fields.address} ${fields.reason}`, 'warn', 'HTTP request refused', fields);
    if (name === undefined) throw new Refusal(403, fields.reason);
    if (command !== undefined) options.audit?.(auditEventOf(command, callerOf(request, facts.config), refused));
    return sendOutcome(reply, command ?? name, refused);
  });
}
