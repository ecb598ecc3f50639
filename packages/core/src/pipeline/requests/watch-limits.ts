// The limits on the memory of watches: one for each connection, and one for all.
//
// A client cannot renew a watch that is refused, so one application's leak would end the watches of all others. Above
// the limit for all there is therefore a reserve. A connection may use it while its watches are smaller than a share of
// what is left. That share shrinks as the reserve fills, so even many leaking connections stop before it is empty, and
// any connection that has fewer watches than they do is still served.

import type { WatchLimit, WatchUsage } from '../../contract/effects.ts';
import { swept } from '../../watches/watch-table.ts';
import type { WatchTable } from '../../watches/watch-table.ts';
import type { Connection } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';

/** A member at its limits can still take over the watches of one that has failed. */
export const reconnectFactor = 2;

/** The reserve, as a share of the limit for all. */
const reserveShare = 1 / 8;
/** The share of an unused reserve that the watches of one connection may have. */
const connectionShare = 1 / 16;

/**
 * Checks `factor` times the limits, for new watches of `addedBytes`. Returns the limit that refuses them, and counts
 * that.
 */
export function reachedWatchLimit(
  { watches, options, stats }: Context,
  connection: Connection,
  addedBytes: number,
  factor = 1,
): WatchLimit | undefined {
  const totalMax = options.watchTotalBytesMax || Infinity;
  // Both members of a failover may have used their reserves.
  const fullBytes = factor === 1 ? totalMax : factor * totalMax * (1 + reserveShare);
  if (watches.bytes >= fullBytes) watches.sweep(swept.atLimit);
  watches.admittedBytes = Math.min(watches.admittedBytes, watches.bytes);
  const ownBytes = watches.bytesOf(connection.id);
  const isFull = watches.bytes >= fullBytes;
  const lacksRoom = isFull && ownBytes + addedBytes > allowanceOf(watches, totalMax);
  if (lacksRoom || ownBytes >= factor * (options.watchBytesMax || Infinity)) {
    stats.watchesRefused++;
    return lacksRoom ? 'watchTotalBytesMax' : 'watchBytesMax';
  }
  if (!isFull) watches.admittedBytes += addedBytes;
  return undefined;
}

/**
 * The bytes of watches up to which a connection may use the reserve. With a fixed share of what is left, connections
 * that leak one after the other would empty it exponentially: 16 MiB after 140 of them. This way it takes 1,400.
 */
function allowanceOf(watches: WatchTable, totalMax: number): number {
  const reserve = totalMax * reserveShare;
  // After a failover, restored watches alone can exceed limit and reserve, which then lies above them. Less than that may be
  // this member's own clients, back from an election: a new reserve each time would grow beyond what another can take over.
  const base = watches.admittedBytes > totalMax + reserve ? watches.admittedBytes : totalMax;
  const unused = Math.max(0, base + reserve - watches.bytes);
  return unused * connectionShare * (unused / reserve);
}

export function watchUsage({ watches, options }: Context, connection: Connection, setting: WatchLimit): WatchUsage {
  const bytes = setting === 'watchBytesMax' ? watches.bytesOf(connection.id) : watches.bytes;
  return { setting, bytes, bytesMax: options[setting]! };
}
