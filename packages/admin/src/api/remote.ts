// The HTTP server of `corral console`: the same console and API, for ensembles that are reached as a client. It acts
// with the operator's credentials, so it listens only on loopback and admits only callers with its token.

import { ProblemError, routes } from '@corral/api';
import type { Me, RouteName, RouteOutput } from '@corral/api';
import { Scans } from '@corral/member';
import { corralVersion, isLoopbackAddress } from '@corral/platform';
import type { FastifyRequest } from 'fastify';
import { buildApp } from '../commands/admin-server.ts';
import { listen } from '../commands/listen.ts';
import type { AdminServer } from '../commands/admin-server.ts';
import { hostNameOf } from '../common/known-hosts.ts';
import { consolePath, linkTo } from '../common/links.ts';
import { Refusal } from '../common/refusal.ts';
import type { Handlers, TreeCall } from './context/call.ts';
import { treeHandlers } from './handlers/index.ts';
import { memberHandlers } from './handlers/members.ts';
import type { MembersCall } from './handlers/members.ts';
import { badAddress, serveRoutes } from './router.ts';
import { csrfParameter } from './web/logins.ts';
import { TokenCallers } from './web/token-callers.ts';
import type { TokenCaller } from './web/token-callers.ts';
import { serveUi } from './web/ui.ts';

export interface RemoteCluster {
  readonly name: string;
  readonly isWritable: boolean;
  /** The start of a command line for this cluster, such as `corral --context prod`. It has no password. */
  readonly command: string;
  /** The options with which a command reads the same history, if that is not the members'. */
  readonly historyOptions?: string | undefined;
  /** True if the history is known to be readable. It does not connect. */
  hasHistory(): Promise<boolean>;
  readonly askMembers: MembersCall['askMembers'];
  /** The tree for one request. It must not connect before it is used, because the caller may still be refused. */
  access(signal: AbortSignal): Pick<TreeCall, 'tree' | 'past' | 'subscribe'>;
  readonly monitor: {
    overview(): Promise<RouteOutput<'GET /overview'>>;
    health(): Promise<RouteOutput<'GET /health'>>;
    clients(ids: readonly string[]): Promise<RouteOutput<'GET /clients'>>;
    samples(): RouteOutput<'GET /metrics'>;
  };
}

export interface ConsoleOptions extends Pick<TreeCall, 'onError'> {
  /** The first one is the default. */
  readonly clusters: readonly RemoteCluster[];
  readonly port: number;
}

interface ConsoleServer extends AdminServer {
  /** The subtree writes in progress. Closing the cluster's session would leave them half done. */
  readonly writes: ReadonlySet<Promise<unknown>>;
}

interface RemoteCall extends MembersCall {
  readonly caller: TokenCaller;
  readonly cluster: RemoteCluster;
}

const clusterParameter = 'cluster';

/** Resolves to the server, whose URL includes the token. */
export async function startConsole({ clusters, port, onError }: ConsoleOptions): Promise<ConsoleServer> {
  const [callers, scans, writes] = [new TokenCallers(), new Scans(), new Set<Promise<unknown>>()];
  const app = await buildApp({ onError, badAddress }, '/commands');
  app.addHook('onRequest', (request, _, done) => done(hostRefusal(request)));
  app.get('/', (request, reply) => reply.redirect(linkTo(consolePath, request)));
  serveUi(app, () => undefined);
  await serveRoutes<RemoteCall>(app, {
    handlers: trackingWrites(handlersOf(callers, clusters), writes),
    parameters: [csrfParameter, clusterParameter],
    callOf(_, exchange) {
      const { request } = exchange.reply;
      const wanted = (request.query as Record<string, unknown>)[clusterParameter] ?? clusters[0].name;
      const found = clusters.find(({ name }) => name === wanted);
      const caller = callers.identify(request, found?.isWritable === true);
      // A caller without the token must not learn which contexts exist.
      if (found === undefined && caller.can().read)
        throw new ProblemError('NotFound', 'query.cluster: no such context was saved when corral console started');
      const cluster = found ?? clusters[0];
      const access = cluster.access(exchange.signal);
      const { askMembers } = cluster;
      return { ...exchange, ...access, caller, cluster, askMembers, scans, onError, isMasked: () => false };
    },
    onError,
  });
  const server = await listen(app, '127.0.0.1', port);
  return { ...server, writes, url: `${server.url}${consolePath}#token=${callers.token}` };
}

/** After DNS rebinding, a page still sends its own host name. */
function hostRefusal({ headers }: FastifyRequest): Refusal | undefined {
  const host = hostNameOf(headers.host ?? '');
  if (host === 'localhost' || isLoopbackAddress(host)) return undefined;
  return new Refusal(403, 'Unknown host: corral console answers only at 127.0.0.1 and localhost; use an SSH tunnel');
}

function trackingWrites(handlers: Handlers<RemoteCall>, writes: Set<Promise<unknown>>): Handlers<RemoteCall> {
  const track = <T>(result: T | Promise<T>): Promise<T> => {
    const write = Promise.resolve(result);
    writes.add(write);
    return write.finally(() => writes.delete(write));
  };
  return {
    ...handlers,
    'POST /subtree/apply': (request, call) => track(handlers['POST /subtree/apply'](request, call)),
    'POST /history/restore': (request, call) => track(handlers['POST /history/restore'](request, call)),
  };
}

function needsServer(): never {
  throw new ProblemError(
    'Unimplemented',
    "corral console does not offer this; use the command line, or a Corral server's own console",
  );
}

function handlersOf(callers: TokenCallers, clusters: readonly RemoteCluster[]): Handlers<RemoteCall> {
  const names = clusters.map(({ name }) => name);
  const meOf = async (caller: TokenCaller, cluster: RemoteCluster): Promise<Me> => ({
    identities: [...caller.identities],
    loggedIn: caller.can().read,
    can: caller.can(),
    csrfToken: caller.login?.csrfToken ?? null,
    server: { id: null, version: corralVersion },
    remote: caller.can().read
      ? {
          cluster: cluster.name,
          clusters: names,
          hasHistory: await cluster.hasHistory(),
          command: cluster.command,
          ...(cluster.historyOptions !== undefined && { historyOptions: cluster.historyOptions }),
        }
      : { cluster: '', clusters: [], hasHistory: false, command: '' },
  });
  // The members see the operator, who may be the superuser. So no route is passed on, and one without a handler is closed.
  const unserved = Object.fromEntries(Object.keys(routes).map((name) => [name, needsServer]));
  return {
    ...(unserved as Record<RouteName, typeof needsServer>),
    ...treeHandlers(),
    ...memberHandlers,
    'GET /me': (_, { caller, cluster }) => meOf(caller, cluster),
    'POST /login': ({ body }, { caller, cluster, reply }) => meOf(callers.logIn(caller, body, reply), cluster),
    'POST /logout': (_, { caller, cluster, reply }) => meOf(callers.logOut(caller, reply), cluster),
    'GET /overview': (_, { cluster }) => cluster.monitor.overview(),
    'GET /health': (_, { cluster }) => cluster.monitor.health(),
    'GET /servers': async (_, { cluster }) => (await cluster.monitor.health()).ensemble,
    'GET /clients': ({ query }, { cluster }) => cluster.monitor.clients(query.ids.split(',')),
    'GET /metrics': (_, { cluster }) => cluster.monitor.samples(),
  };
}
