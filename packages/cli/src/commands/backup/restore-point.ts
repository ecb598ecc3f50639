// Selects the chain for a restore. Fails rather than restore a different point or guess the history.

import { formatZxid } from '@corral/protocol';
import { UsageError } from '../../lib/exit-codes.ts';
import type { Catalog } from './catalog.ts';
import type { ChainDir, ChainHead, Outline } from './chain.ts';

/** The restore point. Without `zxid` and `time`, it is the newest state. */
export interface Point {
  readonly zxid?: number | undefined;
  /** The time to restore to, in Unix milliseconds. */
  readonly time?: number | undefined;
  readonly history?: string | undefined;
}

const listed = 'corral backup list shows what can be restored';

export async function chainFor(catalog: Catalog, point: Point): Promise<Outline> {
  const readable = new Set(catalog.chains.map(({ history }) => history));
  const unreadable = await catalog.damaged(({ history }) => !readable.has(history));
  const all = [...new Set([...readable, ...unreadable.map(({ history }) => history)])];
  if (all.length === 0) throw new Error('there is no backup in this location');
  if (point.history !== undefined && !all.includes(point.history))
    throw new UsageError(
      `no backup at this location has the history id ${point.history}; the ids are ${all.join(', ')}`,
    );
  const histories = point.history === undefined ? all : [point.history];
  const found: Outline[] = [];
  for (const history of histories) {
    const covering = await within(catalog, history, point);
    if (covering !== undefined) found.push(covering);
  }
  const isNewest = point.zxid === undefined && point.time === undefined;
  if (isNewest ? histories.length > 1 : found.length > 1)
    throw new UsageError(`the backup contains the histories ${all.join(', ')}: choose one with --history; ${listed}`);
  const chain = found.at(0);
  if (isNewest) {
    const hidden = await mayGoBeyond(catalog, histories[0], chain);
    if (hidden) throw new Error(`${hidden.problem}, so the newest state is not known: name a --zxid; ${listed}`);
  }
  if (chain !== undefined) return chain;
  const asked = point.time === undefined ? formatZxid(point.zxid ?? 0) : new Date(point.time).toISOString();
  throw new Error(`the backup does not cover ${asked}; ${listed}, and without --zxid and --time you get the newest`);
}

/** A chain that may hold newer data than `chosen`. The time of one without a manifest is known only to the second. */
async function mayGoBeyond(catalog: Catalog, history: string, chosen?: Outline): Promise<ChainDir | undefined> {
  const cut = (await catalog.latest(history)).find(({ lastZxid }) => lastZxid > (chosen?.end.zxid ?? -1));
  const since = (chosen?.time ?? -Infinity) - 1000;
  return cut ?? (await catalog.damaged((one) => one.history === history && (!chosen || one.time > since))).at(0);
}

/** True if the log of `chain` reaches the snapshot of `next`, so that a replay can continue there. */
const leadsTo = (chain: Outline, next: ChainHead): boolean =>
  chain.from.zxid <= next.from.zxid && chain.end.zxid >= next.from.zxid;

/** Yields the later chains that continue `first` without a gap. */
export async function* onwardsFrom(catalog: Catalog, first: Outline): AsyncGenerator<Outline> {
  let last = first;
  for (const head of catalog.chainsOf(first.history)) {
    if (!leadsTo(last, head)) continue;
    const next = await catalog.outline(head);
    if (next.end.zxid > last.end.zxid) yield (last = next);
  }
}

/** The latest chain before `chain` whose log reaches its snapshot. */
export async function predecessorOf(catalog: Catalog, chain: Outline): Promise<Outline | undefined> {
  let isBefore = false;
  for await (const other of catalog.around(chain.history, chain.from.zxid)) {
    if (isBefore && leadsTo(other, chain)) return other;
    isBefore ||= other.id === chain.id;
  }
  return undefined;
}

async function within(catalog: Catalog, history: string, { zxid, time }: Point): Promise<Outline | undefined> {
  if (zxid !== undefined) return findIn(catalog.around(history, zxid), ({ end }) => zxid <= end.zxid);
  if (time === undefined) return (await catalog.latest(history)).sort((a, b) => a.end.zxid - b.end.zxid).at(-1);
  const chains = catalog.chainsOf(history);
  // A backup is known to be complete up to `time` only if a later transaction or snapshot follows.
  const isKnown = (chain: Outline): boolean =>
    time <= chain.endTime || chains.some((next) => next.time >= time && leadsTo(chain, next));
  const last = chains.findLast((chain) => chain.time <= time);
  return last && findIn(catalog.around(history, last.from.zxid), (chain) => chain.time <= time && isKnown(chain));
}

async function findIn(chains: AsyncIterable<Outline>, test: (chain: Outline) => boolean): Promise<Outline | undefined> {
  for await (const chain of chains) if (test(chain)) return chain;
  return undefined;
}
