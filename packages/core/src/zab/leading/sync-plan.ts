// Chooses how to synchronize a learner from its last zxid: send the missing transactions (DIFF), truncate its
// uncommitted tail (TRUNC), or send a snapshot (SNAP). All transactions come from one history through one cursor, so
// none can fall between two sources.

import { epochOf, packetTypes, writePacket, zxidZero } from '@corral/protocol';
import type { JuteWriter, Zxid } from '@corral/protocol';
import type { Entry } from '../../contract/effects.ts';
import { isEpochStart } from '../history.ts';
import type { History } from '../history.ts';
import { defaultThresholds } from '../../base/thresholds.ts';

export type SyncPlan =
  | { readonly kind: 'DIFF'; readonly after: Zxid }
  | { readonly kind: 'TRUNC'; readonly to: Zxid }
  | { readonly kind: 'SNAP' };

/**
 * Chooses DIFF, TRUNC or SNAP to bring a learner from its `last` zxid to `committed`. A common zxid implies a common
 * history up to it.
 */
export function planSync(history: History, last: number, committed: Zxid, isCorral = false): SyncPlan {
  if (last === zxidZero) return history.last === zxidZero ? { kind: 'DIFF', after: zxidZero } : { kind: 'SNAP' };
  if (last < 0) return { kind: 'SNAP' };
  const zxid = last as Zxid;
  // The start of an epoch is not a transaction. It stands for the history before that epoch.
  if (isEpochStart(zxid) && zxid > history.base && zxid < history.last) return { kind: 'DIFF', after: zxid };
  if (zxid > committed) {
    // Truncate an uncommitted tail of the same epoch, or this leader's outstanding proposals, which are then resent. A
    // tail of another epoch needs a SNAP, because the histories may diverge before the truncation point.
    const isTail = epochOf(zxid) === epochOf(committed) || (zxid <= history.last && history.continues(zxid));
    return isTail ? { kind: 'TRUNC', to: committed } : { kind: 'SNAP' };
  }
  if (zxid >= history.base && history.continues(zxid)) return { kind: 'DIFF', after: zxid };
  // The tail of a failed leader. Apache sends a SNAP, but a Corral learner can take a DIFF across epochs after a TRUNC.
  const to = history.at(history.indexAfter(zxid) - 1)?.zxid ?? zxidZero;
  return isCorral && epochOf(to) > 0 && epochOf(to) === epochOf(zxid) ? { kind: 'TRUNC', to } : { kind: 'SNAP' };
}

/** The default of Apache's setting: its leaders send a DIFF from the log up to this share of a snapshot. */
const snapshotSizeFactor = 0.33;

/** An Apache learner holds a whole DIFF in memory, as objects, so a long one costs it more than a small snapshot. */
export const isDiffTooLongForApache = (
  history: History,
  after: Zxid,
  treeBytes: number,
  shortDiffEntries: number = defaultThresholds.shortDiffEntries,
): boolean =>
  history.length - history.indexAfter(after) > shortDiffEntries &&
  history.bytesAfter(after) > snapshotSizeFactor * treeBytes;

/** Writes a committed transaction of a DIFF as PROPOSAL and COMMIT. */
export function writeCommitted(out: JuteWriter, { zxid, payload }: Entry): void {
  writePacket(out, packetTypes.proposal, zxid, payload);
  writePacket(out, packetTypes.commit, zxid);
}
