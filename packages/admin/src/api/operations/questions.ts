// A console's questions to the members. A member's console and `corral console` reach them differently, but ask
// the same questions. Each is a GET of a route that changes nothing, and its URL is built only from checked values.

import { loadRowsMax, loadView, onOwnClock, routes, sessionView, splitKey } from '@corral/api';
import type { Autopsy, LoadView, RouteOutput, RouteRequest, SessionView } from '@corral/api';

export type Unheard = Autopsy['unheard'][number];
export type SessionPage = RouteOutput<'GET /sessions'>;

export interface Question<T> {
  /** The path below /api/v1, with its query. */
  readonly path: string;
  readonly bytesMax?: number;
  /** Validates a response, and throws if it is malformed. */
  readonly parse: (json: unknown) => T;
}

export interface Answers<T> {
  readonly answers: T[];
  readonly unheard: Unheard[];
}

export type AskMembers = <T extends { readonly server: number }>(question: Question<T>) => Promise<Answers<T>>;

type AskedRoute = 'GET /load/view' | 'GET /sessions' | 'GET /sessions/{id}/view' | 'GET /clients';
type Query = Readonly<Record<string, string | number | undefined>>;

const listBytesMax = 1 << 20;

function pathOf(route: AskedRoute, query: Query, id = ''): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  const search = new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)])).toString();
  // Escaped, the commas of 500 session ids would waste the room for headers.
  return splitKey(route).path.replace('{id}', id) + (search && `?${search.replaceAll('%2C', ',')}`);
}

function valid<T>({ data }: { readonly data?: T }, complaint: string): T {
  if (data === undefined) throw new Error(complaint);
  return data;
}

/** Asks for all rows, because a row that is low on each member may be high in the sum. */
export const loadQuestion = ({ by, session }: RouteRequest<'GET /load'>['query']): Question<LoadView> => ({
  path: pathOf('GET /load/view', { by, limit: loadRowsMax, session }),
  bytesMax: listBytesMax,
  parse: (json) => valid(loadView.safeParse(json), "the member's response is not a load report"),
});

/** Ask it at once: the times of the answers are moved to the clock of this process. */
export function sessionQuestion(id: string): Question<SessionView> {
  const askedAt = Date.now();
  return {
    path: pathOf('GET /sessions/{id}/view', {}, id),
    parse(json) {
      const view = valid(sessionView.safeParse(json), 'the response is not a valid session record');
      return onOwnClock(view, askedAt, Date.now());
    },
  };
}

/** It has no `scope`, so the member asks no others. */
export const listQuestion = ({
  state,
  limit,
  ids,
  filter,
  cursor,
}: RouteRequest<'GET /sessions'>['query']): Question<SessionPage> => ({
  path: pathOf('GET /sessions', { state, limit, ids, filter, cursor }),
  bytesMax: listBytesMax,
  parse: (json) =>
    valid(routes['GET /sessions'].response.safeParse(json), "the member's response is not a list of sessions"),
});

export const clientsQuestion = (ids: readonly string[]): Question<RouteOutput<'GET /clients'>> => ({
  path: pathOf('GET /clients', { ids: ids.join() }),
  parse: (json) =>
    valid(routes['GET /clients'].response.safeParse(json), "the member's response is not a list of clients"),
});
