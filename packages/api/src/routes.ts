// The table of routes, joined from one file per area, and the types that callers and handlers derive from it.

import type { z } from 'zod';
import type { Preconditions, RouteTable } from './route.ts';
import { changeRoutes } from './routes/changes.ts';
import { clientRoutes } from './routes/clients.ts';
import { dataRoutes } from './routes/data.ts';
import { ensembleRoutes } from './routes/ensemble.ts';
import { eventRoutes } from './routes/events.ts';
import { historyRoutes } from './routes/history.ts';
import { loadRoutes } from './routes/load.ts';
import { loginRoutes } from './routes/login.ts';
import { metaRoutes } from './routes/meta.ts';
import { pastRoutes } from './routes/past.ts';
import { sessionRoutes } from './routes/sessions.ts';
import { settingRoutes } from './routes/settings.ts';
import { subtreeRoutes } from './routes/subtrees.ts';
import { treeRoutes } from './routes/tree.ts';

export const routes = {
  ...loginRoutes,
  ...dataRoutes,
  ...treeRoutes,
  ...subtreeRoutes,
  ...ensembleRoutes,
  ...historyRoutes,
  ...pastRoutes,
  ...clientRoutes,
  ...eventRoutes,
  ...changeRoutes,
  ...metaRoutes,
  ...sessionRoutes,
  ...loadRoutes,
  ...settingRoutes,
} as const satisfies RouteTable;

export type Routes = typeof routes;

/** Method and path of a route, such as `GET /node`. */
export type RouteName = keyof Routes;

type Part = 'params' | 'query' | 'body';

/** The input type of one request part (params, query or body). It is optional if all its fields have defaults. */
type Sent<R, P extends Part> =
  R extends Record<P, infer S extends z.ZodType>
    ? Record<string, never> extends z.input<S>
      ? Partial<Record<P, z.input<S>>>
      : Record<P, z.input<S>>
    : unknown;

type Parsed<R, P extends Part> = R extends Record<P, infer S extends z.ZodType> ? z.output<S> : undefined;

/** A caller's input: `{ query: { path }, body: { data }, ifMatch: 3 }`. `ifMatch` goes into the header `If-Match`. */
export type RouteInput<N extends RouteName> = Sent<Routes[N], 'params'> &
  Sent<Routes[N], 'query'> &
  Sent<Routes[N], 'body'> &
  (Routes[N] extends { conditional: true } | { tagged: true } ? { ifMatch?: number | string } : unknown);

/** The request as a handler gets it: checked, with defaults filled in. */
export type RouteRequest<N extends RouteName> = { readonly [P in Part]: Parsed<Routes[N], P> } & Preconditions;

/** The JSON of a successful answer; `never` for a stream. */
export type RouteOutput<N extends RouteName> = Routes[N]['response'] extends z.ZodType
  ? z.output<Routes[N]['response']>
  : never;
