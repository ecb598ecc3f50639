// Decides when a leader drops a learner that is connected, but too slow.

import { backlogBytesMax, diffBytesMax, pinnedBytesMax } from '../queue-limits.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Leading } from './leader-interface.ts';
import type { LearnerProgress } from './learner-progress.ts';

/**
 * A Corral follower leaves by itself when its disk stalls, so one that stays is only slow: a log roll takes several
 * fsyncs. Dropping it could cost the quorum, and the next leader would have the same followers.
 */
const corralAckSyncLimits = 6;

export function whyAckIsOverdue(learner: LearnerProgress, { local }: RoleParts): string | undefined {
  if (!learner.hasHistory || learner.awaitedZxid <= learner.acked) return undefined;
  const limitMs = local.options.syncLimitMs * (learner.software === 'corral' ? corralAckSyncLimits : 1);
  return local.now - learner.awaitedSince > limitMs ? `no ACK within ${limitMs} ms (from syncLimit)` : undefined;
}

/** True once a synchronization has sent so many transactions that it must end now, or start over with a snapshot. */
export const isDiffTooLong = ({ diffBytes }: LearnerProgress, { local, app }: RoleParts): boolean =>
  diffBytes > diffBytesMax(local.options, app.treeBytes);

/** Drops the learners for which the leader holds too many bytes. */
export function dropOversized(leading: Leading, parts: RoleParts): void {
  for (const learner of leading.learners.values()) {
    const reason = whyHoldsTooMuch(learner, parts);
    if (reason !== undefined) leading.drop(learner, reason);
  }
}

/** Writes in flight do not count: back pressure bounds them, so a follower that the quorum waits for is never dropped. */
function whyHoldsTooMuch(learner: LearnerProgress, parts: RoleParts): string | undefined {
  const { local, app } = parts;
  const { history, options } = local;
  const { bytesInFlight } = app.pipeline;
  if (learner.state !== 'sending') {
    const limit = backlogBytesMax(options) + learner.catchUpBytes;
    return learner.link.backlog - bytesInFlight > limit ? `send backlog exceeds ${limit} bytes` : undefined;
  }
  const limit = pinnedBytesMax(options, isDiffTooLong(learner, parts) ? 0 : app.treeBytes);
  if (!history.exceedsAfter(learner.cursor, limit + bytesInFlight)) return undefined;
  return `synchronization is more than ${limit} bytes behind: the learner's link or disk is slower than the writes`;
}
