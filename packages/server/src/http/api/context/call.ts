// The arguments and results of the HTTP API's handlers. The routes themselves are a table in @corral/api.

import type { Readable } from 'node:stream';
import type { RouteName, RouteOutput, RouteRequest, Routes } from '@corral/api';
import type { AuditEvent } from '@corral/core';
import type { FastifyReply } from 'fastify';
import type { ServerStatus } from '../../../status/server-status.ts';
import type { Timeline } from '../../../status/timeline.ts';
import type { EngineHost } from '../../../host/host.ts';
import type { ClientListener } from '../../../net/client-listener.ts';
import type { RecentEvent } from '../../../security/audit-log.ts';
import type { MetricsHistory } from '../../../metrics/history.ts';
import type { Scans } from '../../../util/scans.ts';
import type { Session } from '../session/session.ts';
import type { Caller } from '../web/callers.ts';

/** The parts of a server that its API works with. */
export interface ApiParts {
  readonly facts: ServerStatus;
  readonly host: EngineHost;
  readonly listener: Pick<ClientListener, 'adopt'>;
  readonly audit: ((event: AuditEvent) => void) | undefined;
  /** The last events of the audit log, in no order. */
  readonly recentAudit: readonly RecentEvent[];
  readonly saslUsers: () => Iterable<string>;
  /** Receives the details of internal errors, which callers do not see. */
  readonly onError: (error: unknown) => void;
}

/** The context of one API request, whose caller is already authorized for the route. */
export interface Call extends ApiParts {
  readonly caller: Caller;
  /** The ZooKeeper session shared by all HTTP callers with the same identities. It connects on first use. */
  readonly session: Session;
  /** Runs work in time slices. Use it for anything that may take longer than a millisecond. */
  readonly scans: Scans;
  readonly history: MetricsHistory;
  readonly timeline: Timeline;
  /** True if `console.mask` matches the path; the node's data must then be withheld. */
  readonly isMasked: (path: string) => boolean;
  /** Aborted when the response is complete or the caller disconnects. */
  readonly signal: AbortSignal;
  /** Describes the change for the audit log, on routes that need `administer`. */
  readonly describe: (detail: string) => void;
  /** For setting response headers. */
  readonly reply: FastifyReply;
}

type Answer<N extends RouteName> = Routes[N]['response'] extends string ? Readable : RouteOutput<N>;

/** The handler of one API route. It throws ProblemError to send an error response. */
export type Handler<N extends RouteName> = (request: RouteRequest<N>, call: Call) => Answer<N> | Promise<Answer<N>>;

export type Handlers = { readonly [N in RouteName]: Handler<N> };
