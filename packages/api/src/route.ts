// The shape of a row of the route table. The key of a row is its method and path, such as `GET /node`, so a caller that
// imports only types still knows where to send a request.

import type { z } from 'zod';

/** The URL prefix of all API routes. */
export const apiBase = '/api/v1';

/** Permissions that a route can require. `GET /me` reports which a caller has. Znode ACLs also apply. */
export const capabilities = {
  read: 'read nodes, and see the health and the metrics of the server',
  write: 'create, change and delete nodes',
  inspect: 'see what all clients do: sessions, watches, transactions, files and settings',
  administer: 'change the server: end sessions, change settings and members',
} as const;
export type Capability = keyof typeof capabilities;

export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE';

/** Method and path of a route. Path parameters are written in braces: `DELETE /sessions/{id}`. */
export type RouteKey = `${Method} /${string}`;

export interface Route {
  /** The operation's name in OpenAPI and in the audit log, such as `getNode`. */
  readonly id: string;
  /** The route's description in OpenAPI: one line, without a full stop. */
  readonly summary: string;
  readonly description?: string;
  readonly needs: Capability | 'nothing';
  /** Schemas of the path and query parameters. The server converts strings to the numbers and booleans they declare. */
  readonly params?: z.ZodObject;
  readonly query?: z.ZodObject;
  /** The schema of the JSON request body. */
  readonly body?: z.ZodType;
  /** The room for data in the body, in bytes. Default: that for one node if the route writes, and else none. */
  readonly bodyBytes?: number;
  /** A read whose response has an `ETag`. It takes `If-Match` and `If-None-Match`. */
  readonly tagged?: true;
  /** A write that takes `If-Match` and `If-None-Match`, and answers 412 with the current value when one fails. */
  readonly conditional?: true;
  /** The schema of a JSON answer, or the media type of a stream. */
  readonly response: z.ZodType | 'text/event-stream' | 'application/octet-stream';
  /** An alternative media type that the handler of a streaming route may respond with. */
  readonly otherResponse?: 'application/x-ndjson';
  /** The HTTP status of a successful response. Default 200. */
  readonly status?: 201;
}

/** A group of related routes: `export const dataRoutes = { … } as const satisfies RouteTable`. */
export type RouteTable = Readonly<Record<RouteKey, Route>>;

/** Splits a route key such as `GET /node` into method and path. */
export function splitKey(key: RouteKey): { readonly method: Method; readonly path: string } {
  const [method, path] = key.split(' ');
  return { method: method as Method, path };
}

/** The entity tags of a header, without their quotes. */
export type Tags = '*' | readonly string[];

/** The headers `If-Match` and `If-None-Match`; undefined where one is absent. */
export interface Preconditions {
  readonly ifMatch: Tags | undefined;
  readonly ifNoneMatch: Tags | undefined;
}
