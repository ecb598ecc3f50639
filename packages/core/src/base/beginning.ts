// Identifies a transaction across servers. The zxid is not enough if an epoch was used twice, which can happen when
// restoring an old backup rolls back a member's accepted epoch.

import { JuteReader, isSafeZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';

/** Size of session id, cxid, zxid and time at the start of a transaction. */
const beginningBytes = 28;
const zxidAt = 12;

interface Encoded {
  readonly payload: Uint8Array;
}

export const beginningOf = ({ payload }: Encoded): Uint8Array => payload.subarray(0, beginningBytes);

export const beginsWith = (txn: Encoded, beginning: Uint8Array): boolean =>
  beginningOf(txn).every((byte, i) => byte === beginning[i]);

/** The transaction of a leader's history after which a learner has others. The learner may not share it. */
export interface Fork {
  readonly zxid: Zxid;
  readonly beginning: Uint8Array;
}

/** Copies a beginning out of `bytes`. Undefined if they hold none. */
export function forkIn(bytes: Uint8Array): Fork | undefined {
  if (bytes.length < beginningBytes) return undefined;
  const zxid = new JuteReader(bytes, zxidAt, beginningBytes).longNumber();
  return isSafeZxid(zxid) ? { zxid, beginning: Uint8Array.from(bytes.subarray(0, beginningBytes)) } : undefined;
}
