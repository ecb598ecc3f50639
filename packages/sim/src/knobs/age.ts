// Knobs with which a run begins old: no run can afford the billions of writes that lead to a counter's boundary.

import type { Random } from '../base/random.ts';

export interface Age {
  /** If positive, the members start from a snapshot at this zxid, which has the node `oldPath`. */
  readonly agedZxid: number;
  /** Transactions in the log after that snapshot. Like those of Apache's standalone server, they may have counter 0. */
  readonly agedTxns: number;
  /** The id that the ACL of `privatePath` has in that snapshot. The system nodes use 1. */
  readonly agedAclId: number;
  /** If 1, that node has only 32 bits of that id, as in the snapshots of Corral 0.3.0. */
  readonly agedAclCut: number;
  /** The data and ACL version of `oldPath`, as an unsigned number. */
  readonly agedVersion: number;
  /** The sequence counter of `oldPath`. */
  readonly agedCreates: number;
  /** The first reading of the monotonic clocks. */
  readonly uptimeMs: number;
  /** If positive, the first reading of the wall clocks. */
  readonly wallMs: number;
}

export const noAge: Age = {
  agedZxid: 0,
  agedTxns: 0,
  agedAclId: 2,
  agedAclCut: 0,
  agedVersion: 0,
  agedCreates: 0,
  uptimeMs: 0,
  wallMs: 0,
};

export const oldPath = '/old';
/** A node whose ACL admits only a user who never connects. */
export const privatePath = '/private';
export const formerUser = 'former';

export const isAged = ({ agedZxid }: Age): boolean => agedZxid > 0;

export function drawAge(random: Random): Age {
  const below = (boundaries: readonly number[], most: number): number =>
    random.pick(boundaries) - random.between(1, most);
  const agedAclId = random.pick([2 ** 31, 2 ** 32]) + random.pick([-3, -2, 0, 5]);
  return {
    agedZxid: random.pick([0, 0, 1, 15, 2 ** 20]) * 2 ** 32 + below([2 ** 31, 2 ** 32, 2 ** 32, 2 ** 32], 10),
    agedTxns: random.pick([0, 2, 4, 8]),
    agedAclId,
    agedAclCut: random.below(2),
    agedVersion: below([2 ** 31, 2 ** 32 - 1], 3),
    // A Stat's cversion counts each create twice.
    agedCreates: below([2 ** 30, 2 ** 31 - 1], 2),
    uptimeMs: random.chance(50) ? below([2 ** 31, 2 ** 32], 3000) : 0,
    // The years 2038 and 2106, and 2039, when the clock in a session id starts again.
    wallMs: random.chance(50) ? below([2 ** 31 * 1000, 2 ** 32 * 1000, 2 ** 41], 3000) : 0,
  };
}
