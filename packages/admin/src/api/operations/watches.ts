// Counts the watches at this server by path or by session, in one pass over the table.

import type { RouteOutput, RouteRequest } from '@corral/api';
import { watchKinds } from '@corral/core';
import type { EngineView } from '@corral/core';
import type { Pace, Steps } from '@corral/member';
import { formatSessionId } from '@corral/protocol';
import { Ranking } from './ranking.ts';
import { isWithin, shownPath } from './shown-paths.ts';
import type { PastAccess } from './past-access.ts';

type Query = RouteRequest<'GET /watches'>['query'];
type Answer = RouteOutput<'GET /watches'>;
type Row = Answer['items'][number];

const kindNames = Object.keys(watchKinds) as (keyof typeof watchKinds)[];
const countOf = (kinds: number): number => kindNames.reduce((n, kind) => n + Math.sign(kinds & watchKinds[kind]), 0);

const newRow = (key: string): Row => ({ key, count: 0, kinds: { data: 0, child: 0, persistent: 0, recursive: 0 } });

function addTo(row: Row, kinds: number): void {
  for (const kind of kindNames) row.kinds[kind] += Math.sign(kinds & watchKinds[kind]);
  row.count += countOf(kinds);
}

export function* watchesPage(
  view: EngineView,
  access: Pick<PastAccess, 'seesName'>,
  query: Query,
  pace: Pace,
): Steps<Answer> {
  const ranking = new Ranking<Row>(query);
  const offer = (row: Row | undefined): void => row && ranking.offer(row.count, row.key, row);
  const sessionOf = (connection: number): bigint => view.connections.get(connection)?.session?.id ?? 0n;
  const session = query.session === undefined ? undefined : BigInt(query.session);
  const wantedKinds = query.kind === undefined ? -1 : watchKinds[query.kind];
  const byConnection = new Map<number, Row>();
  const counts = { watches: 0, hidden: 0 };
  // Bound the pass: a re-registered watch moves to the end of the table, so busy clients could extend it forever.
  let pathsLeft = 2 * view.watches.size;
  let current: { readonly path: string; readonly isSeen: boolean; row?: Row } | undefined;
  for (const { path, connection, kinds } of view.watches.all()) {
    if (pace.isDue(20 + (path.length >> 2))) yield;
    // Watches on the same path are listed consecutively, so a different path starts a new group.
    if (path !== current?.path) {
      if (pathsLeft-- === 0) break;
      offer(current?.row);
      current = { path, isSeen: access.seesName(path) };
    }
    if (!current.isSeen) counts.hidden += countOf(kinds);
    if (!current.isSeen || (kinds & wantedKinds) === 0 || !isWithin(path, query)) continue;
    if (session !== undefined && BigInt.asUintN(64, sessionOf(connection)) !== session) continue;
    counts.watches += countOf(kinds & wantedKinds);
    if (query.by === 'session' && !byConnection.has(connection))
      byConnection.set(connection, newRow(formatSessionId(sessionOf(connection))));
    addTo(byConnection.get(connection) ?? (current.row ??= newRow(shownPath(path))), kinds & wantedKinds);
  }
  offer(current?.row);
  for (const row of byConnection.values()) {
    offer(row);
    if (pace.isDue(20)) yield;
  }
  return { ...ranking.page(), ...counts };
}
