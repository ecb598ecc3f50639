// The AdminServer: commands, metrics and probes over HTTP. The HTTP library is loaded on demand, which blocks the event
// loop, so open it before the client port.
//
// It binds to loopback by default. Web pages in the operator's browser can still reach it, so it checks Host and Origin
// and sends no CORS headers. It also limits body sizes and slow callers.

import { Readable } from 'node:stream';

import type { AuditEvent } from '@corral/core';
import { errorCodes } from '@corral/protocol';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';

import { callerAddressOf } from '../common/caller-address.ts';
import { commands } from './commands.ts';
import type { Command } from './commands.ts';
import { isFromBrowser } from '../common/cross-site.ts';
import { serveHttps, subjectAt } from '../common/https.ts';
import type { HttpsOptions } from '../common/https.ts';
import { KnownHosts } from '../common/known-hosts.ts';
import { consolePath, linkPage, linkTo } from '../common/links.ts';
import { limitConnections } from '../common/connection-limit.ts';
import { notServingText } from '../../admin-client/not-serving.ts';
import type { ServerStatus } from '../../status/server-status.ts';
import type { BindOptions } from '../../net/bind-addresses.ts';
import { isLoopbackAddress } from '../../util/addresses.ts';
import { inSteps } from '../../net/write-in-steps.ts';
import { listen } from './listen.ts';
import type { AdminServer } from './listen.ts';
import { LongMap, jsonPieces, renderJson } from './json.ts';
import type { Fields } from './json.ts';
import { prefersProtobuf, prometheusProtobuf, protobufContentType } from '../../metrics/protobuf-format.ts';
import { isPrometheusProvider, prometheusContentType, prometheusText } from '../../metrics/text-format.ts';
import { Refusal } from '../common/refusal.ts';
import { checkRequests, metricsPaths, readinessPaths } from './request-checks.ts';
import type { Warn } from './request-checks.ts';
import { RateLimiter, checkIdentity, privileged, runPrivileged } from './snapshot-commands.ts';
import type { Caller, Outcome } from './snapshot-commands.ts';

export interface AdminOptions {
  /** Receives the details of internal errors, which callers do not see. */
  readonly onError?: (error: unknown) => void;
  /** Logs shed connections and refused requests. */
  readonly warn?: Warn;
  readonly https?: Pick<HttpsOptions, 'tls' | 'failed'> | undefined;
  /** Called for every command that needs an identity. */
  readonly audit?: ((event: AuditEvent) => void) | undefined;
  /** Adds routes, such as the console's. The AdminServer's Host and Origin checks apply to them too. */
  readonly extend?: (app: FastifyInstance) => void | Promise<void>;
  /** Responds to a request whose URL cannot be decoded. */
  readonly badAddress?: (reply: FastifyReply) => void;
}

export type { AdminServer };

type CommandCaller = Caller & { readonly method: string };

const limits = {
  bodyBytesMax: 16384,
  headerBytesMax: 16384,
  connectionsMax: 128,
  /** Timeout for receiving the request headers. */
  headMsMax: 5000,
  checkMs: 1000,
  /** Timeout for a whole request; long enough for a restore. */
  requestMsMax: 600_000,
  keepAliveMs: 5000,
  /** /livez fails above this event loop lag. */
  loopLagMsMax: 2000,
} as const;

/** Opens the AdminServer; rejects when the address cannot be bound. Undefined when it is switched off. */
export async function startAdminServer(
  facts: ServerStatus,
  options: AdminOptions = {},
): Promise<AdminServer | undefined> {
  const { adminEnabled, adminAddress, adminPort } = facts.config;
  if (!adminEnabled) return undefined;
  const app = await buildAdminApp(facts, options);
  if (options.https === undefined) return listen(app, adminAddress, adminPort, bindOptions(facts, options));
  return listenSecurely(app, adminAddress, adminPort, {
    ...options.https,
    ...bindOptions(facts, options),
    isUnified: !facts.config.adminForceHttps,
    plainAccepted: () => facts.metrics.counter('insecure_admin_count').add(1),
  });
}

/** Opens the HTTP port of the Prometheus provider, unless it is disabled or shared with HTTPS. */
export async function startMetricsServer(
  facts: ServerStatus,
  options: AdminOptions = {},
): Promise<AdminServer | undefined> {
  const { metricsProvider, metricsAddress, metricsPort, metricsHttpsPort } = facts.config;
  if (!isPrometheusProvider(metricsProvider) || metricsPort < 0 || metricsPort === metricsHttpsPort) return undefined;
  return listen(await buildMetricsApp(facts, options), metricsAddress, metricsPort, bindOptions(facts, options));
}

/** Opens the HTTPS port of the Prometheus provider. It accepts HTTP too if both settings name the same port. */
export async function startSecureMetricsServer(
  facts: ServerStatus,
  options: AdminOptions,
): Promise<AdminServer | undefined> {
  const { metricsAddress, metricsPort, metricsHttpsPort } = facts.config;
  if (options.https === undefined || metricsHttpsPort === undefined) return undefined;
  const https = {
    ...options.https,
    ...bindOptions(facts, options),
    isUnified: metricsPort === metricsHttpsPort,
    plainAccepted: () => undefined,
  };
  return listenSecurely(await buildMetricsApp(facts, options), metricsAddress, metricsHttpsPort, https);
}

const bindOptions = ({ config }: ServerStatus, { warn }: AdminOptions): BindOptions => ({
  isIpv4Only: config.isIpv4Only,
  warn: (message) => warn?.({}, `HTTP port: ${message}`),
});

async function listenSecurely(
  app: FastifyInstance,
  host: string,
  port: number,
  https: Omit<HttpsOptions, 'max' | 'timeoutMs'> & BindOptions,
): Promise<AdminServer> {
  const handshakes = serveHttps(app.server, { ...https, max: limits.connectionsMax, timeoutMs: limits.headMsMax });
  app.addHook('preClose', (done) => {
    handshakes.abortAll();
    done();
  });
  return listen(app, host, port, https, 'https');
}

/** Builds the AdminServer without binding a port. */
export async function buildAdminApp(facts: ServerStatus, options: AdminOptions = {}): Promise<FastifyInstance> {
  const app = await buildApp(options, facts.config.adminCommandUrl, new KnownHosts(facts, facts.config.adminAddress));
  const limiter = new RateLimiter(facts.config.adminRateLimitMs);
  const base = facts.config.adminCommandUrl;
  const names = [...commands, ...privileged].map(({ name }) => name).sort();
  const serveIndex = (request: FastifyRequest, reply: FastifyReply): FastifyReply =>
    reply.type('text/html; charset=utf-8').send(linkPage(`${base}/`, names, request));
  app.get(base, serveIndex);
  app.get(`${base}/`, serveIndex);
  app.route({
    method: ['GET', 'POST'],
    url: `${base}/:name`,
    handler: (request, reply) => serveCommand(facts, options, limiter, request, reply),
  });
  serveMetrics(app, facts);
  // HAProxy checks with OPTIONS by default, so that method must report the state too.
  app.route({ method: ['GET', 'OPTIONS'], url: '/livez', handler: serveLiveness });
  for (const url of readinessPaths)
    app.route({
      method: ['GET', 'OPTIONS'],
      url,
      handler: (request, reply) => {
        const { serving, reason } = facts.serving();
        const warnings = 'verbose' in queryOf(request) ? facts.security.warnings() : [];
        return reply
          .code(serving ? 200 : 503)
          .type('text/plain; charset=utf-8')
          .send([serving ? 'ok' : reason, ...warnings.map((text) => `warning: ${text}`), ''].join('\n'));
      },
    });
  const hasConsole = facts.config.consoleMode !== 'off';
  const pages = [...(hasConsole ? [consolePath] : []), base, '/metrics', '/livez', '/readyz'];
  app.get('/', (request, reply) =>
    hasConsole && request.headers.accept?.includes('text/html') === true
      ? reply.redirect(linkTo(consolePath, request))
      : reply.type('text/html; charset=utf-8').send(linkPage('', pages, request)),
  );
  await options.extend?.(app);
  return app;
}

export async function buildMetricsApp(facts: ServerStatus, options: AdminOptions = {}): Promise<FastifyInstance> {
  // Prometheus may scrape the metrics port under any service name.
  const app = await buildApp(options, facts.config.adminCommandUrl);
  serveMetrics(app, facts);
  return app;
}

function serveMetrics(app: FastifyInstance, facts: ServerStatus): void {
  for (const path of metricsPaths)
    app.get(path, ({ headers }, reply) => {
      void reply.header('vary', 'accept');
      if (prefersProtobuf(headers.accept)) return reply.type(protobufContentType).send(prometheusProtobuf(facts));
      return reply.type(prometheusContentType).send(prometheusText(facts));
    });
}

/** An HTTP server with its limits and cross-site checks, and no routes. Without `hosts`, it accepts every Host. */
export async function buildApp(
  options: AdminOptions,
  commandUrl: string,
  hosts?: KnownHosts,
): Promise<FastifyInstance> {
  const { fastify } = await import('fastify');
  const { badAddress } = options;
  const app = fastify({
    logger: false,
    bodyLimit: limits.bodyBytesMax,
    requestTimeout: limits.requestMsMax,
    keepAliveTimeout: limits.keepAliveMs,
    forceCloseConnections: true,
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
    ...(badAddress && {
      frameworkErrors: (_error: Error, _request: unknown, reply: FastifyReply) => badAddress(reply),
    }),
    http: {
      maxHeaderSize: limits.headerBytesMax,
      headersTimeout: limits.headMsMax,
      connectionsCheckingInterval: limits.checkMs,
    },
  });
  limitConnections(app.server, limits.connectionsMax, options.warn);
  checkRequests(app, hosts, commandUrl, options.warn);
  app.removeAllContentTypeParsers();
  // Pass the body of a restore on as a stream, which exempts it from the body size limit.
  app.addContentTypeParser('*', (_, payload, done) => {
    done(null, payload);
  });
  app.setErrorHandler((error, _, reply) => {
    if (error instanceof Refusal) return reply.code(error.status).type('text/plain').send(`${error.message}\n`);
    const status = statusOf(error);
    if (status >= 500) options.onError?.(error);
    return reply
      .code(status)
      .type('text/plain')
      .send(status >= 500 ? 'Internal error\n' : 'Bad request\n');
  });
  return app;
}

function statusOf(error: unknown): number {
  const status = error instanceof Error && 'statusCode' in error ? error.statusCode : undefined;
  return typeof status === 'number' && status >= 400 && status < 600 ? status : 500;
}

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

async function serveLiveness(_: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
  const asked = performance.now();
  await new Promise((resolve) => setTimeout(resolve, 0));
  const lagMs = Math.round(performance.now() - asked);
  const alive = lagMs <= limits.loopLagMsMax;
  reply.code(alive ? 200 : 503).type('text/plain; charset=utf-8');
  return reply.send(alive ? 'ok\n' : `the event loop lags ${lagMs} ms\n`);
}

async function serveCommand(
  facts: ServerStatus,
  options: AdminOptions,
  limiter: RateLimiter,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { name } = request.params as { name: string };
  const isNamed = (row: { name: string; aliases: readonly string[] }): boolean =>
    row.name === name || row.aliases.includes(name);
  const guarded = privileged.find(isNamed);
  const command = guarded === undefined ? commands.find(isNamed) : undefined;
  if (guarded === undefined && command === undefined) return sendFields(reply, name, {}, `Unknown command: ${name}`);
  const primary = guarded?.name ?? command?.name ?? name;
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
  const { authorization } = request.headers;
  const callerAddress = callerAddressOf(request, facts.config);
  const caller = { authorization, callerAddress, subject: subjectAt(request.socket) };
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
    if (detail !== undefined) options.warn?.({ command: primary, address: callerAddress }, detail);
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
  { audit }: AdminOptions,
  command: Command,
  caller: CommandCaller,
  query: Readonly<Record<string, string>>,
): Promise<Outcome> {
  const isGuarded = needsIdentity(command, caller, facts);
  const denied = isGuarded ? checkIdentity(facts, caller) : undefined;
  let event = auditEventOf(command.name, caller, denied);
  const describe = (detail: string): void => void (event = { ...event, detail });
  const fields: Fields = denied === undefined ? await command.run(facts, query, describe) : {};
  if (isGuarded || command.guard === 'changes')
    audit?.(fields['error'] === undefined ? event : { ...event, code: errorCodes.BadArguments });
  return denied ?? { kind: 'fields', fields };
}

function auditEventOf(name: string, { authorization, callerAddress, subject }: Caller, outcome?: Outcome): AuditEvent {
  const ids = { ip: callerAddress, x509: subject, digest: /^\s*digest +([^:]*):/.exec(authorization ?? '')?.[1] };
  const identities = Object.entries(ids).flatMap(([scheme, id]) => (id === undefined ? [] : [{ scheme, id }]));
  const status = outcome?.kind === 'refused' ? outcome.status : 200;
  const failure = status === 401 || status === 403 ? errorCodes.NoAuth : errorCodes.SystemError;
  return { operation: `admin.${name}`, address: callerAddress, identities, code: status === 200 ? 0 : failure };
}

/** As with the four-letter words, a local caller may list clients and reset statistics, unless there are access rules. */
const needsIdentity = ({ guard }: Command, { callerAddress, method }: CommandCaller, facts: ServerStatus): boolean =>
  guard !== undefined && (method === 'POST' || !isLoopbackAddress(callerAddress) || facts.hasAccessRules());

/** Parses the query string; the last duplicate wins. The result has no prototype, so __proto__ is a safe key. */
function queryOf(request: FastifyRequest): Record<string, string> {
  const search = request.url.indexOf('?');
  const parameters = new URLSearchParams(search < 0 ? '' : request.url.slice(search + 1));
  return Object.assign(Object.create(null) as Record<string, string>, Object.fromEntries(parameters));
}

function sendOutcome(reply: FastifyReply, name: string, outcome: Outcome): FastifyReply {
  switch (outcome.kind) {
    case 'refused':
      // Close the connection instead of waiting for the rest of the body.
      return sendFields(reply.code(outcome.status).header('connection', 'close'), name, {}, outcome.error);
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

/** Replaces Fastify's schema compilers, which would load some 250 modules at every start. */
function noSchemas(): never {
  throw new Error('routes must not have Fastify schemas: the handlers validate their input');
}
