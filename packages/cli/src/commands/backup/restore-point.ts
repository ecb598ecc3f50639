// Selects the chain for a restore. Fails rather than restore a different point or guess the history.

import { formatZxid } from '@corral/protocol';
import { UsageError } from '../../lib/exit-codes.ts';
import { chainsOf, endOf, endTimeOf } from './catalog.ts';
import type { Catalog, Chain, ChainDir } from './catalog.ts';

/** The restore point. Without `zxid` and `time`, it is the newest state. */
export interface Point {
  readonly zxid?: number | undefined;
  /** The time to restore to, in Unix milliseconds. */
  readonly time?: number | undefined;
  readonly history?: string | undefined;
}

const listed = 'corral backup list shows what can be restored';

export function chainFor({ chains, others }: Catalog, point: Point): Chain {
  const damaged = others.filter(({ problem }) => problem !== undefined);
  const all = [...new Set([...chains, ...damaged].map(({ history }) => history))];
  if (all.length === 0) throw new Error('there is no backup in this location');
  if (point.history !== undefined && !all.includes(point.history))
    throw new UsageError(
      `no backup at this location has the history id ${point.history}; the ids are ${all.join(', ')}`,
    );
  const histories = point.history === undefined ? all : [point.history];
  const found = histories.flatMap((history) => within(chainsOf(chains, history), point) ?? []);
  const isNewest = point.zxid === undefined && point.time === undefined;
  if (isNewest ? histories.length > 1 : found.length > 1)
    throw new UsageError(`the backup contains the histories ${all.join(', ')}: choose one with --history; ${listed}`);
  const chain = found.at(0);
  if (isNewest) {
    const hidden = [...chains, ...damaged].find((one) => one.history === histories[0] && mayGoBeyond(one, chain));
    if (hidden) throw new Error(`${hidden.problem}, so the newest state is not known: name a --zxid; ${listed}`);
  }
  if (chain !== undefined) return chain;
  const asked = point.time === undefined ? formatZxid(point.zxid ?? 0) : new Date(point.time).toISOString();
  throw new Error(`the backup does not cover ${asked}; ${listed}, and without --zxid and --time you get the newest`);
}

/**
 * True if backup chain `one` may hold newer data than `chosen`. If `one` has no manifest, its time is known only to the
 * second.
 */
function mayGoBeyond(one: Chain | ChainDir, chosen: Chain | undefined): boolean {
  if (chosen === undefined) return true;
  return 'spare' in one ? one.spare.some(({ to }) => to.zxid > endOf(chosen).zxid) : one.time > chosen.time - 1000;
}

/** True if the log of `chain` reaches the snapshot of `next`, so that a replay can continue there. */
export const leadsTo = (chain: Chain, next: Chain): boolean =>
  chain.from.zxid <= next.from.zxid && endOf(chain).zxid >= next.from.zxid;

/** The backup chain (snapshot plus log) `first`, followed by the later chains that continue it without a gap. */
export function onwardsFrom(chains: readonly Chain[], first: Chain): Chain[] {
  const route = [first];
  for (const next of chains) {
    const last = route.at(-1)!;
    if (leadsTo(last, next) && endOf(next).zxid > endOf(last).zxid) route.push(next);
  }
  return route;
}

function within(chains: readonly Chain[], { zxid, time }: Point): Chain | undefined {
  if (zxid !== undefined) return chains.findLast((chain) => chain.from.zxid <= zxid && zxid <= endOf(chain).zxid);
  if (time === undefined) return chains.toSorted((a, b) => endOf(a).zxid - endOf(b).zxid).at(-1);
  // A backup is known to be complete up to `time` only if a later transaction or snapshot follows.
  const isKnown = (chain: Chain): boolean =>
    time <= endTimeOf(chain) || chains.some((next) => next.time >= time && leadsTo(chain, next));
  return chains.findLast((chain) => chain.time <= time && isKnown(chain));
}
