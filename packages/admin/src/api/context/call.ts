// The arguments and results of the HTTP API's handlers. The routes themselves are a table in @corral/api.

import type { Readable } from 'node:stream';
import type { RouteName, RouteOutput, RouteRequest, Routes, TopicName } from '@corral/api';
import type { AuditEvent } from '@corral/core';
import type { ClientListener, EngineHost, MetricsHistory, Scans, ServerStatus } from '@corral/member';
import type { Holders, RecentEvent } from '@corral/security';
import type { FastifyReply } from 'fastify';
import type { Timeline } from './timeline.ts';
import type { Session } from '../session/session.ts';
import type { Authorized, Caller } from '../web/callers.ts';
import type { Feed } from './feed.ts';
import type { HistoryAccess, TreeAccess } from './tree-access.ts';

/** The parts of a server that its API works with. */
export interface ApiParts {
  readonly facts: ServerStatus;
  readonly host: EngineHost;
  readonly listener: Pick<ClientListener, 'adopt'>;
  readonly audit: ((event: AuditEvent) => void) | undefined;
  /** The last events of the audit log, in no order. */
  readonly recentAudit: readonly RecentEvent[];
  readonly saslUsers: () => Iterable<string>;
  readonly holders: Holders;
  /** Receives the details of internal errors, which callers do not see. */
  readonly onError: (error: unknown) => void;
}

/** The context of one API request, in a server or in `corral console`. Its caller is authorized for the route. */
export interface TreeCall extends Pick<ApiParts, 'onError'> {
  readonly caller: Authorized;
  readonly tree: TreeAccess;
  readonly past: HistoryAccess;
  /** `path` is empty for a topic that takes none. Throws ProblemError to refuse the topic. */
  readonly subscribe: (topic: TopicName, path: string) => Feed<TopicName> | Promise<Feed<TopicName>>;
  /** Runs work in time slices. Use it for anything that may take longer than a millisecond. */
  readonly scans: Scans;
  /** True if `console.mask` matches the path; the node's data must then be withheld. */
  readonly isMasked: (path: string) => boolean;
  /** Aborted when the response is complete or the caller disconnects. */
  readonly signal: AbortSignal;
  /** For setting response headers. */
  readonly reply: FastifyReply;
}

/** The context of one API request in a server. */
export interface Call extends ApiParts, TreeCall {
  readonly caller: Caller;
  /** The ZooKeeper session shared by all HTTP callers with the same identities. It connects on first use. */
  readonly session: Session;
  readonly history: MetricsHistory;
  readonly timeline: Timeline;
  /** Describes the change for the audit log, on routes that need `administer`. */
  readonly describe: (detail: string) => void;
}

type Answer<N extends RouteName> = Routes[N]['response'] extends string ? Readable : RouteOutput<N>;

/** The handler of one API route. It throws ProblemError to send an error response. */
export type Handler<N extends RouteName, C = Call> = (
  request: RouteRequest<N>,
  call: C,
) => Answer<N> | Promise<Answer<N>>;

export type Handlers<C = Call> = { readonly [N in RouteName]: Handler<N, C> };

export type TreeHandlers = Handlers<TreeCall>;
