// The AdminServer: commands, metrics and probes over HTTP. The HTTP library is loaded on demand, which blocks the event
// loop, so open it before the client port.
//
// It binds to loopback by default. Web pages in the operator's browser can still reach it, so it checks Host and Origin
// and sends no CORS headers. It also limits body sizes and slow callers.

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { adminAcceptsClients } from '@corral/config';
import {
  isPrometheusProvider,
  prometheusContentType,
  prometheusProtobuf,
  prometheusText,
  protobufContentType,
  tryToBind,
} from '@corral/member';
import type { AdminListener, BindOptions, ServerStatus } from '@corral/member';
import { namesHtml, prefersProtobuf } from '../common/accept.ts';
import { AdminSockets } from './admin-sockets.ts';
import { namesWithoutLogin } from './caller-names.ts';
import { callerOf } from './command-callers.ts';
import type { Caller } from './command-callers.ts';
import { commands } from './commands.ts';
import { serveHttps } from '../common/https.ts';
import type { HttpsOptions } from '../common/https.ts';
import { KnownHosts } from '../common/known-hosts.ts';
import { consolePath, linkPage, linkTo } from '../common/links.ts';
import { limitConnections } from '../common/connection-limit.ts';
import { listen } from './listen.ts';
import type { AdminServer } from './listen.ts';
import { Refusal } from '../common/refusal.ts';
import { guardRemoteCallers } from './remote-callers.ts';
import type { GuardOptions } from './remote-callers.ts';
import { checkRequests, metricsPaths, readinessPaths } from './request-checks.ts';
import { queryOf, serveCommand } from './serve-command.ts';
import { RateLimiter, privileged } from './snapshot-commands.ts';

export interface AdminOptions extends GuardOptions {
  readonly https?: Pick<HttpsOptions, 'tls' | 'failed'> | undefined;
  /** Adds routes, such as the console's. The AdminServer's Host and Origin checks apply to them too. */
  readonly extend?: (app: FastifyInstance) => void | Promise<void>;
  /** Responds to a request whose URL cannot be decoded. */
  readonly badAddress?: (reply: FastifyReply) => void;
}

export type { AdminServer };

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
): Promise<(AdminServer & AdminListener) | undefined> {
  const { config } = facts;
  if (!config.adminEnabled) return undefined;
  const app = await buildAdminApp(facts, options);
  const server = await openAdminPort(app, facts, options);
  const serve = app.routing.bind(app);
  const sockets = new AdminSockets({ config, port: server.port, serve, warn: options.warn });
  const close = async (): Promise<void> => void (await Promise.all([sockets.close(), server.close()]));
  return { ...server, locateSockets: () => sockets.locate(), close };
}

async function openAdminPort(app: FastifyInstance, facts: ServerStatus, options: AdminOptions): Promise<AdminServer> {
  const { adminAddress, adminPort } = facts.config;
  if (options.https === undefined) return listen(app, adminAddress, adminPort, bindOptions(facts, options));
  const acceptsClients = adminAcceptsClients(facts.config);
  const host = acceptsClients && adminAddress === '::' ? await anyAddress() : adminAddress;
  return listenSecurely(app, host, adminPort, {
    ...options.https,
    ...bindOptions(facts, options),
    isUnified: !facts.config.adminForceHttps,
    acceptsClients,
    plainAccepted: () => facts.metrics.counter('insecure_admin_count').add(1),
  });
}

/** `::` serves IPv4 too, but a system without IPv6 cannot bind it. */
const anyAddress = (): Promise<string> =>
  tryToBind('::', 0).then(
    () => '::',
    () => '0.0.0.0',
  );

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
  const acceptsClients = adminAcceptsClients(facts.config);
  const hosts = new KnownHosts(facts, facts.config.adminAddress);
  const app = await buildApp(options, facts.config.adminCommandUrl, hosts, acceptsClients);
  if (acceptsClients) guardRemoteCallers(app, facts, options);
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
  serveMetrics(app, facts, (request) => callerOf(request, facts.config));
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
    hasConsole && namesHtml(request.headers)
      ? reply.redirect(linkTo(consolePath, request))
      : reply.type('text/html; charset=utf-8').send(linkPage('', pages, request)),
  );
  await options.extend?.(app);
  return app;
}

export async function buildMetricsApp(facts: ServerStatus, options: AdminOptions = {}): Promise<FastifyInstance> {
  // Prometheus may scrape the metrics port under any service name.
  const app = await buildApp(options, facts.config.adminCommandUrl);
  // This port trusts other authorities than the client port, so a certificate is no identity here.
  serveMetrics(app, facts, (request) => ({ ...callerOf(request, facts.config), subject: undefined }));
  return app;
}

function serveMetrics(app: FastifyInstance, facts: ServerStatus, identify: (request: FastifyRequest) => Caller): void {
  for (const path of metricsPaths)
    app.get(path, (request, reply) => {
      const names = namesWithoutLogin(facts, identify(request), 'mntr');
      void reply.header('vary', 'accept');
      if (prefersProtobuf(request.headers))
        return reply.type(protobufContentType).send(prometheusProtobuf(facts, names));
      return reply.type(prometheusContentType).send(prometheusText(facts, names));
    });
}

/** An HTTP server with its limits and cross-site checks, and no routes. Without `hosts`, it accepts every Host. */
export async function buildApp(
  options: AdminOptions,
  commandUrl: string,
  hosts?: KnownHosts,
  favorsCertificates = false,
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
  limitConnections(app.server, limits.connectionsMax, options.warn, favorsCertificates);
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

async function serveLiveness(_: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
  const asked = performance.now();
  await new Promise((resolve) => setTimeout(resolve, 0));
  const lagMs = Math.round(performance.now() - asked);
  const alive = lagMs <= limits.loopLagMsMax;
  reply.code(alive ? 200 : 503).type('text/plain; charset=utf-8');
  return reply.send(alive ? 'ok\n' : `the event loop lags ${lagMs} ms\n`);
}

/** Replaces Fastify's schema compilers, which would load some 250 modules at every start. */
function noSchemas(): never {
  throw new Error('routes must not have Fastify schemas: the handlers validate their input');
}
