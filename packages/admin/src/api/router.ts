// Serves the route table of the HTTP API. Every request is authenticated, authorized and validated here before its
// handler runs.

import { once } from 'node:events';
import { ProblemError, apiBase, checkRequest, problemOf, routes, splitKey } from '@corral/api';
import type { Problem, Route, RouteName } from '@corral/api';
import { ValuesDropped } from '@corral/core';
import { errorCodes } from '@corral/protocol';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { Refusal } from '../common/refusal.ts';
import type { Call, Handlers, TreeCall } from './context/call.ts';
import { readJson } from './web/body.ts';
import { refusalFor } from './web/callers.ts';
import { sendJson, sendProblem } from './web/response.ts';

/** Body size limit, not counting znode data. */
const smallBodyBytes = 16384;

export type Exchange = Pick<Call, 'reply' | 'signal' | 'describe'>;

export interface Backend<C extends TreeCall> extends Pick<Call, 'onError'> {
  readonly handlers: Handlers<C>;
  /** The query parameters that `callOf` reads, which every route accepts. */
  readonly parameters: readonly string[];
  /** Authenticates the caller. */
  readonly callOf: (name: RouteName, exchange: Exchange) => C;
  readonly audit?: (route: Route, call: C, code: number, detail?: string) => void;
}

export const badAddress = (reply: FastifyReply): void =>
  void sendProblem(reply, problemOf('BadRequest', 'the request URL is malformed or too long'));

export async function serveRoutes<C extends TreeCall>(app: FastifyInstance, backend: Backend<C>): Promise<void> {
  await app.register(async (scope) => {
    // Disable Fastify's body parsers: the API reads a request body only after authentication.
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', (_request, _payload, done) => done(null));
    scope.setErrorHandler((error, _, reply) => sendProblem(reply, problemOfError(error, backend.onError)));
    for (const name of Object.keys(routes) as RouteName[]) {
      const { method, path } = splitKey(name);
      const url = apiBase + path.replace(/\{(\w+)\}/g, ':$1');
      scope.route({
        method,
        url,
        exposeHeadRoute: allowsHead(name),
        handler: (request, reply) => serve(backend, name, request, reply),
      });
    }
    // Handle unknown API routes in an onRequest hook, which runs before Fastify validates the body.
    scope.all('/api/*', { onRequest: serveUnrouted }, serveUnrouted);
  });
}

async function serve<C extends TreeCall>(
  backend: Backend<C>,
  name: RouteName,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  // Serialize pipelined requests, or one packet could request a thousand large responses and read none.
  if (reply.raw.socket === null) await once(reply.raw, 'socket');
  const route: Route = routes[name];
  let detail: string | undefined;
  // Refuse pages on other ports of this host: their images and links send the cookie but no Origin header.
  if (request.headers['sec-fetch-site'] === 'same-site')
    throw new ProblemError('Forbidden', 'requests from other sites are not allowed');
  const ended = new AbortController();
  reply.raw.once('close', () => ended.abort(callerGone));
  reply.header('cross-origin-resource-policy', 'same-origin');
  const call = backend.callOf(name, { reply, signal: ended.signal, describe: (text) => (detail = text) });
  const refusal = refusalFor(call.caller, route.needs);
  if (refusal !== undefined) {
    if (splitKey(name).method !== 'GET') backend.audit?.(route, call, errorCodes.NoAuth);
    throw refusal;
  }
  // Allow twice jute.maxbuffer for znode data, because base64 and JSON escapes expand it.
  const dataBytes = route.bodyBytes ?? (route.needs === 'write' ? 2 * call.tree.requestBytesMax : 0);
  const checked = checkRequest(route, {
    params: Object.entries(request.params as Record<string, string>),
    query: [...new URLSearchParams(/\?.*/s.exec(request.url)?.[0])].filter(
      ([key]) => !backend.parameters.includes(key),
    ),
    ifMatch: request.headers['if-match'],
    ifNoneMatch: request.headers['if-none-match'],
    body: await readJson(request.raw, smallBodyBytes + dataBytes),
  });
  const handler = backend.handlers[name] as (request: unknown, call: C) => unknown;
  let code: number = errorCodes.SystemError;
  try {
    const answer = await handler(checked, call);
    code = 0;
    if (route.status !== undefined) reply.code(route.status);
    if (reply.statusCode === 304) reply.send();
    else if (typeof route.response === 'string')
      reply.type(String(reply.getHeader('content-type') ?? route.response)).send(answer);
    else sendJson(reply, answer);
  } finally {
    // Audit only administrative routes here: the request pipeline already audits znode writes.
    if (route.needs === 'administer') backend.audit?.(route, call, code, detail);
  }
  return reply;
}

function problemOfError(error: unknown, onError: Call['onError']): Problem {
  if (error instanceof ProblemError) return error.problem;
  if (error instanceof Refusal) return problemOf('Forbidden', error.message);
  if (error instanceof ValuesDropped) return problemOf('Unavailable', error.message);
  // The HTTP library raises its own error for a malformed Content-Type.
  const { statusCode = 500 } = error as { statusCode?: number };
  if (statusCode < 500) return problemOf(statusCode === 415 ? 'UnsupportedMediaType' : 'BadRequest');
  onError(error);
  return problemOf('Internal');
}

const callerGone = new ProblemError('Unavailable', 'the HTTP client disconnected before the response');

/** GET routes also accept HEAD, except streams: starting one sets watches or takes a snapshot. */
const allowsHead = (name: RouteName): boolean =>
  splitKey(name).method === 'GET' && typeof routes[name].response !== 'string';

/** Answers OPTIONS, and refuses other requests that match no route. */
function serveUnrouted(request: FastifyRequest, reply: FastifyReply): void {
  const asked = request.url.split('?')[0].split('/');
  const fits = (path: string): boolean => {
    const elements = (apiBase + path).split('/');
    return elements.length === asked.length && elements.every((one, i) => one === asked[i] || one.startsWith('{'));
  };
  const rows = (Object.keys(routes) as RouteName[]).filter((name) => fits(splitKey(name).path));
  if (rows.length === 0) throw new ProblemError('NotFound', `no such route; ${apiBase}/openapi.json lists them`);
  const allowed = [
    ...rows.map((name) => splitKey(name).method),
    ...(rows.some(allowsHead) ? ['HEAD'] : []),
    'OPTIONS',
  ].join(', ');
  reply.header('allow', allowed);
  if (request.method !== 'OPTIONS')
    throw new ProblemError('MethodNotAllowed', `method not allowed: this route takes ${allowed}`);
  reply.send();
}
