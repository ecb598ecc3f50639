// Chooses how to synchronize a learner from its last zxid: send the missing transactions (DIFF), truncate its
// uncommitted tail (TRUNC), or send a snapshot (SNAP). All transactions come from one history through one cursor, so
// none can fall between two sources.

import { epochOf, packetTypes, writePacket, zxidZero } from '@corral/protocol';
import type { JuteWriter, Zxid } from '@corral/protocol';
import type { Entry } from '../../contract/effects.ts';
import { isEpochStart } from '../history.ts';
import type { History } from '../history.ts';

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
  // The tail of a failed leader. Apache sends a SNAP, before which a Corral learner would set its whole history aside.
  const to = history.at(history.indexAfter(zxid) - 1)?.zxid ?? zxidZero;
  return isCorral && epochOf(to) > 0 && epochOf(to) === epochOf(zxid) ? { kind: 'TRUNC', to } : { kind: 'SNAP' };
}

/** The data of a SNAP that tells a Corral learner that the leader's history includes its last zxid. */
export const includesLearner: Uint8Array = Uint8Array.of(1);

/** Size of session id, cxid, zxid and time at the start of a transaction. */
const beginningBytes = 28;

/**
 * Identifies a transaction. The zxid is not enough if an epoch was used twice, which can happen when restoring an old
 * backup rolls back a member's accepted epoch.
 */
export const beginningOf = ({ payload }: Entry): Uint8Array => payload.subarray(0, beginningBytes);

/** Send backlog, in bytes, at which a DIFF pauses. */
export const syncBacklogMax = 1 << 20;
/** Send backlog at which a SNAP pauses. Clients wait while this much is serialized. */
export const snapshotBacklogMax = 1 << 16;

/** Writes a committed transaction of a DIFF as PROPOSAL and COMMIT. */
export function writeCommitted(out: JuteWriter, { zxid, payload }: Entry): void {
  writePacket(out, packetTypes.proposal, zxid, payload);
  writePacket(out, packetTypes.commit, zxid);
}
