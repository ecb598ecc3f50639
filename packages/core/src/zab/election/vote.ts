// A vote, as in ZooKeeper's FastLeaderElection, names a candidate with its epoch and last zxid. Votes are totally
// ordered, so servers that receive the same votes choose the same candidate.

import type { ElectionState, Zxid } from '@corral/protocol';

export interface Vote {
  readonly leader: number;
  /** The candidate's last logged zxid. */
  readonly zxid: Zxid;
  /** The voter's logical clock (electionEpoch). */
  readonly round: number;
  /** The candidate's current epoch; the epoch of the leader once that is established. */
  readonly peerEpoch: number;
}

/** A received vote, with the state of its sender. */
export interface ReceivedVote extends Vote {
  readonly state: ElectionState;
  /** Version of the notification format. Old releases send 0, with fewer fields. */
  readonly version: number;
}

/**
 * ZooKeeper's totalOrderPredicate: orders votes by epoch, then zxid, then server id. A candidate with weight 0 never
 * wins. Both votes must be from the same round.
 */
export function isBetter(vote: Vote, than: Vote | undefined, weight: (sid: number) => number): boolean {
  if (weight(vote.leader) === 0) return false;
  if (than === undefined) return true;
  if (vote.peerEpoch !== than.peerEpoch) return vote.peerEpoch > than.peerEpoch;
  if (vote.zxid !== than.zxid) return vote.zxid > than.zxid;
  return vote.leader > than.leader;
}

/**
 * Vote equality for counting a quorum. Among servers that follow or lead, zxid and round may differ: each keeps the
 * values from the election it took part in.
 */
export function isEqualVote(a: ReceivedVote, b: ReceivedVote): boolean {
  if (a.leader !== b.leader) return false;
  if (a.state === 'looking' || b.state === 'looking') {
    return a.zxid === b.zxid && a.round === b.round && a.peerEpoch === b.peerEpoch;
  }
  return a.version > 0 !== b.version > 0 || a.peerEpoch === b.peerEpoch;
}
