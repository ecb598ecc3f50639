// The load that one server reports, and how the reports of several members add up. The server and the CLI both merge.

import { z } from 'zod';
import { clientLabel, count, sessionId, zxid } from './values.ts';

export const loadRowsMax = 100;

export const loadMeasure = z.enum(['operations', 'reads', 'writes', 'bytes', 'events']);
export type LoadMeasure = z.output<typeof loadMeasure>;

const rates = z.object({
  reads: z.number().describe('Reads per second, without pings'),
  writes: z.number().describe('Writes per second. Each operation of a multi counts'),
  bytes: z.number().describe('Bytes of paths, data and read results per second'),
  events: z.number().describe('Watch events per second'),
});
export type LoadRates = z.output<typeof rates>;

const place = z.object({
  path: z.string().max(1024).nullable().describe('Null for failed writes, and for operations without a path'),
  below: z.boolean().describe('The row sums up nodes below `path`: many with little load each, or hidden ones'),
});
export type LoadPlace = z.output<typeof place>;

const client = { session: sessionId, client: clientLabel.nullable() };

export const loadReport = z.object({
  windowMs: count.describe('The time over which the rates are averaged'),
  total: rates,
  clients: z.array(
    z.object({
      ...client,
      server: z.int(),
      ...rates.shape,
      top: place.extend(rates.shape).describe("The client's busiest path"),
    }),
  ),
  paths: z.array(place.extend({ ...rates.shape, top: rates.extend(client).describe("The path's busiest client") })),
  growth: z.object({
    windowMs: count,
    partial: z.boolean().describe('So many subtrees changed that some changes count only for an ancestor'),
    subtrees: z
      .array(z.object({ path: z.string(), nodes: z.int(), bytes: z.int() }))
      .describe('The net change below each path, from all clients'),
  }),
});
export type LoadReport = z.output<typeof loadReport> & { servers: number[] };

export const loadView = loadReport.extend({
  server: z.int(),
  members: count.describe('The size of the ensemble'),
  zxid: zxid.describe('The zxid at the oldest sample'),
});
export type LoadView = z.output<typeof loadView>;

export const noRates = (): LoadRates => ({ reads: 0, writes: 0, bytes: 0, events: 0 });

/** The sum, rounded to tenths. */
export function addRates(a: LoadRates, b: LoadRates): LoadRates {
  const sum = (key: keyof LoadRates): number => Math.round((a[key] + b[key]) * 10) / 10;
  return { reads: sum('reads'), writes: sum('writes'), bytes: sum('bytes'), events: sum('events') };
}

export const loadOf = (of: LoadRates, by: LoadMeasure): number =>
  by === 'operations' ? of.reads + of.writes + of.events : of[by];

/** The rows with any load by this measure, heaviest first. */
export const rankedBy = <Row extends LoadRates>(by: LoadMeasure, rows: readonly Row[]): Row[] =>
  rows.filter((row) => loadOf(row, by) > 0).sort((a, b) => loadOf(b, by) - loadOf(a, by));

/** Adds up the views of different members. All apply the same transactions, so growth is taken from the first. */
export function mergeLoad(views: readonly LoadView[], { by, limit }: { by: LoadMeasure; limit: number }): LoadReport {
  function merged<Row extends LoadRates & { top: LoadRates }>(rows: Row[], keyOf: (row: Row) => string): Row[] {
    const sums = new Map<string, Row>();
    for (const row of rows.sort((a, b) => loadOf(b.top, by) - loadOf(a.top, by))) {
      const sum = sums.get(keyOf(row));
      sums.set(keyOf(row), sum === undefined ? row : { ...sum, ...addRates(sum, row) });
    }
    return rankedBy(by, [...sums.values()]).slice(0, limit);
  }
  const [{ windowMs, growth }] = views;
  const [clients, paths] = [views.flatMap((view) => view.clients), views.flatMap((view) => view.paths)];
  return {
    servers: views.map(({ server }) => server).sort((a, b) => a - b),
    windowMs,
    total: views.map(({ total }) => total).reduce(addRates),
    clients: merged(clients, ({ session }) => session),
    paths: merged(paths, ({ path, below }) => `${below} ${path}`),
    growth: { ...growth, subtrees: growth.subtrees.slice(0, limit) },
  };
}
