// Serves one admin command: checks the request and the caller, runs the command, and audits it.

import { Readable } from 'node:stream';
import { notServingText } from '@corral/admin-client';
import type { AuditEvent } from '@corral/core';
import { inSteps } from '@corral/member';
import type { ServerStatus } from '@corral/member';
import { isLoopbackAddress } from '@corral/platform';
import { errorCodes } from '@corral/protocol';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { isFromBrowser } from '../common/cross-site.ts';
import { Refusal } from '../common/refusal.ts';
import { callerOf, checkIdentity } from './command-callers.ts';
import type { Caller } from './command-callers.ts';
import { commands } from './commands.ts';
import type { Command } from './commands.ts';
import { LongMap, jsonPieces, renderJson } from './json.ts';
import type { Fields } from './json.ts';
import type { Warn } from './request-checks.ts';
import { privileged, runPrivileged } from './snapshot-commands.ts';
import type { Outcome, RateLimiter } from './snapshot-commands.ts';

export interface Reporters {
  /** Receives the details of internal errors, which callers do not see. */
  readonly onError?: (error: unknown) => void;
  /** Logs shed connections and refused requests. */
  readonly warn?: Warn;
  /** Called for every command that needs an identity. */
  readonly audit?: ((event: AuditEvent) => void) | undefined;
}

type CommandCaller = Caller & { readonly method: string };

/** The name of the command with this name or alias. */
export const primaryNameOf = (name: string): string | undefined =>
  [...privileged, ...commands].find((row) => [row.name, ...row.aliases].includes(name))?.name;

/** Refuses unexpected bodies. Scripts may send a snapshot as a URL-encoded form, the default type of curl and Java. */
function checkBody(name: string, { method, headers }: FastifyRequest): void {
  const { 'content-length': length = '0', 'transfer-encoding': chunked, 'content-type': type = '' } = headers;
  const isEmpty = method !== 'POST' || (length === '0' && chunked === undefined);
  if (isEmpty || /^application\/octet-stream *(;|$)/i.test(type)) return;
  if (name === 'shed_connections') return;
  if (name !== 'restore') throw new Refusal(415, `${name} takes no body: put its parameters in the query string`);
  if (isFromBrowser(headers) || /^multipart\//i.test(type))
    throw new Refusal(415, 'restore takes the snapshot as the whole body, with Content-Type: application/octet-stream');
}

export async function serveCommand(
  facts: ServerStatus,
  options: Reporters,
  limiter: RateLimiter,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { name } = request.params as { name: string };
  const primary = primaryNameOf(name);
  if (primary === undefined) return sendFields(reply, name, {}, `Unknown command: ${name}`);
  const guarded = privileged.find((row) => row.name === primary);
  const command = commands.find((row) => row.name === primary);
  if (request.method === 'HEAD' && (guarded !== undefined || command?.guard === 'changes'))
    return reply
      .code(405)
      .header('allow', guarded?.method ?? 'POST')
      .send();
  checkBody(primary, request);
  if (command?.always !== true && !facts.serving().serving) {
    return sendFields(reply, primary, {}, notServingText(facts.serving()));
  }
  const query = queryOf(request);
  const caller = callerOf(request, facts.config);
  if (guarded !== undefined) {
    const outcome = await runPrivileged(
      facts,
      {
        name: guarded.name,
        method: request.method,
        ...caller,
        query,
        body: request.body instanceof Readable ? (request.body as AsyncIterable<Uint8Array>) : undefined,
      },
      limiter,
      options.onError ?? (() => undefined),
    );
    const detail = outcome.kind === 'fields' ? outcome.detail : undefined;
    if (detail !== undefined) options.warn?.({ command: primary, address: caller.callerAddress }, detail);
    options.audit?.({ ...auditEventOf(primary, caller, outcome), ...(detail !== undefined && { detail }) });
    return sendOutcome(reply, guarded.name, outcome);
  }
  const method = command?.guard === 'changes' ? 'POST' : 'GET';
  const isChangeByGet = request.method === 'GET' && command?.allowsGet === true;
  // Refuse changes by GET from browsers, because any web page can trigger a GET (CSRF).
  if (isChangeByGet && isFromBrowser(request.headers))
    return sendFields(reply.code(403), primary, {}, `${primary} needs the method POST when a browser calls it`);
  if (request.method !== method && request.method !== 'HEAD' && !isChangeByGet) {
    return sendFields(reply.code(500), primary, {}, `${primary} needs the method ${method}`);
  }
  return sendOutcome(
    reply,
    primary,
    await runCommand(facts, options, command!, { ...caller, method: request.method }, query),
  );
}

/** Audits a command that needs an identity or changes the server, with its outcome and its description of the change. */
async function runCommand(
  facts: ServerStatus,
  { audit }: Reporters,
  command: Command,
  caller: CommandCaller,
  query: Readonly<Record<string, string>>,
): Promise<Outcome> {
  const isGuarded = needsIdentity(command, caller, facts);
  const denied = isGuarded
    ? checkIdentity(facts, caller, command.guard === 'changes' ? 'change' : 'inspect')
    : undefined;
  let event = auditEventOf(command.name, caller, denied);
  const describe = (detail: string): void => void (event = { ...event, detail });
  const fields: Fields = denied === undefined ? await command.run(facts, query, describe, caller) : {};
  if (isGuarded || command.guard === 'changes')
    audit?.(fields['error'] === undefined ? event : { ...event, code: errorCodes.BadArguments });
  return denied ?? { kind: 'fields', fields };
}

export function auditEventOf(
  name: string,
  { authorization, callerAddress, subject, files }: Caller,
  outcome?: Outcome,
): AuditEvent {
  const digest = /^\s*digest +([^:]*):/.exec(authorization ?? '')?.[1];
  const ids = { ip: callerAddress, x509: subject, digest, files };
  const identities = Object.entries(ids).flatMap(([scheme, id]) => (id === undefined ? [] : [{ scheme, id }]));
  const status = outcome?.kind === 'refused' ? outcome.status : 200;
  const failure = status === 401 || status === 403 ? errorCodes.NoAuth : errorCodes.SystemError;
  return { operation: `admin.${name}`, address: callerAddress, identities, code: status === 200 ? 0 : failure };
}

/** As with the four-letter words, a local caller may list clients and reset statistics, unless there are access rules. */
const needsIdentity = ({ guard }: Command, { callerAddress, method }: CommandCaller, facts: ServerStatus): boolean =>
  guard !== undefined && (method === 'POST' || !isLoopbackAddress(callerAddress) || facts.hasAccessRules());

/** Parses the query string; the last duplicate wins. The result has no prototype, so __proto__ is a safe key. */
export function queryOf(request: FastifyRequest): Record<string, string> {
  const search = request.url.indexOf('?');
  const parameters = new URLSearchParams(search < 0 ? '' : request.url.slice(search + 1));
  return Object.assign(Object.create(null) as Record<string, string>, Object.fromEntries(parameters));
}

export function sendOutcome(reply: FastifyReply, name: string, outcome: Outcome): FastifyReply {
  switch (outcome.kind) {
    case 'refused': {
      const { status, error, advice } = outcome;
      // Close the connection instead of waiting for the rest of the body.
      reply.code(status).header('connection', 'close');
      return sendFields(reply, name, advice === undefined ? {} : { advice }, error);
    }
    case 'fields':
      return sendFields(reply.headers(outcome.headers ?? {}), name, outcome.fields);
    case 'bytes':
      return reply.headers(outcome.headers).type('application/octet-stream').send(outcome.bytes);
    case 'stream':
      return reply
        .headers(outcome.headers)
        .type('application/octet-stream')
        .send(Readable.from(outcome.snapshot.read(), { objectMode: false }));
  }
}

function sendFields(reply: FastifyReply, command: string, fields: Fields, error: string | null = null): FastifyReply {
  const { error: own, ...others } = fields;
  const body = own === undefined ? { ...others, command, error } : { error: own, ...others, command };
  const isLong = Object.values(fields).some((value) => value instanceof LongMap);
  const text = isLong ? Readable.from(inSteps(jsonPieces(body)), { objectMode: false }) : renderJson(body);
  return reply.type('application/json; charset=utf-8').send(text);
}
