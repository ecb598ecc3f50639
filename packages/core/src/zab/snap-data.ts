// The data of a SNAP packet between Corral members: how the leader's history relates to the learner's last zxid. Its
// first byte is the kind, and a learner ignores kinds that it does not know.

import { epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { forkIn } from '../base/beginning.ts';
import type { Fork } from '../base/beginning.ts';
import type { History } from './history.ts';

const kinds = { includesLearner: 1, fork: 2 };

export interface SnapData {
  /** The leader's history went through the learner's last zxid in an earlier epoch. */
  readonly includesLearner?: boolean;
  readonly fork?: Fork | undefined;
}

/** For a learner whose history ends at `last`, and a snapshot at `zxid`. */
export function encodeSnapData(history: History, last: Zxid, zxid: Zxid): Uint8Array | null {
  if (history.hasPassed(last)) return Uint8Array.of(kinds.includesLearner);
  if (last <= 0 || (epochOf(last) === epochOf(zxid) && last <= zxid)) return null;
  const beginning = history.lastBeginningUpTo(Math.min(last, zxid) as Zxid);
  return beginning === undefined ? null : Uint8Array.of(kinds.fork, ...beginning);
}

/** The result does not refer to `data`. */
export function decodeSnapData(data: Uint8Array | null): SnapData {
  if (data?.[0] === kinds.includesLearner) return { includesLearner: true };
  return data?.[0] === kinds.fork ? { fork: forkIn(data.subarray(1)) } : {};
}
