// Decides when a leader drops a learner that is silent or too slow.

import type { MemberState } from '../member-state.ts';
import { diffBytesMax, lagBytesMax, pinnedBytesMax } from '../queue-limits.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Leading } from './leader-interface.ts';
import { isSyncedFollower } from './learner-progress.ts';
import type { LearnerProgress } from './learner-progress.ts';

/**
 * A Corral follower leaves by itself when its disk stalls, so one that stays is only slow: a log roll takes several
 * fsyncs. Dropping it could cost the quorum, and the next leader would have the same followers.
 */
const corralAckSyncLimits = 6;

function whyAckIsOverdue(learner: LearnerProgress, { local }: RoleParts): string | undefined {
  if (!learner.hasHistory || learner.awaitedZxid <= learner.acked) return undefined;
  const limitMs = local.options.syncLimitMs * (learner.software === 'corral' ? corralAckSyncLimits : 1);
  return local.now - learner.awaitedSince > limitMs ? `no ACK within ${limitMs} ms (from syncLimit)` : undefined;
}

/** True for a voter without which the synchronized followers are no quorum. */
export function isNeeded(learner: LearnerProgress, { learners, local }: Leading): boolean {
  if (!local.quorums.isVoter(learner.sid)) return false;
  const others = new Map([...learners].filter(([, other]) => other !== learner && other.whyYielded === undefined));
  return !local.quorums.isQuorum((sid) => sid === local.options.sid || isSyncedFollower(others, sid));
}

export const deadlineOf = ({ deadline, state }: LearnerProgress, { diskAllowanceMs }: MemberState): number =>
  state === 'serving' || state === 'connected' ? deadline : deadline + diskAllowanceMs;

/** Names the limit that set a learner's deadline, for the log. */
function timeoutOf(
  { state, hasHistory }: LearnerProgress,
  { options }: MemberState,
  handshakeTimeoutMs: number,
): string {
  if (state === 'connected') return `no handshake within ${handshakeTimeoutMs} ms`;
  return hasHistory ? `syncLimit, ${options.syncLimitMs} ms` : `initLimit, ${options.initLimitMs} ms`;
}

export function dropLate(leading: Leading, parts: RoleParts, handshakeTimeoutMs: number): void {
  const { local } = parts;
  for (const learner of [...leading.learners.values()]) {
    const reason =
      local.now >= deadlineOf(learner, local)
        ? `timed out in state ${learner.state} (${timeoutOf(learner, local, handshakeTimeoutMs)})`
        : whyAckIsOverdue(learner, parts);
    if (reason !== undefined) leading.drop(learner, reason);
  }
}

/** True once a synchronization has sent so many transactions that it must end now, or start over with a snapshot. */
export const isDiffTooLong = ({ diffBytes }: LearnerProgress, { local, app }: RoleParts): boolean =>
  diffBytes > diffBytesMax(local.options, app.treeBytes);

/** Drops the learners that are so far behind that a new synchronization would be shorter. */
export function dropOutpaced(leading: Leading, parts: RoleParts): void {
  for (const learner of leading.learners.values()) {
    const reason =
      learner.state === 'sending' ? whySyncIsOutpaced(learner, parts) : whyBacklogIsTooLong(learner, leading, parts);
    if (reason !== undefined) leading.drop(learner, reason);
  }
}

function whySyncIsOutpaced(learner: LearnerProgress, parts: RoleParts): string | undefined {
  const { local, app } = parts;
  const limit = pinnedBytesMax(local.options, isDiffTooLong(learner, parts) ? 0 : app.treeBytes);
  // Writes in flight do not count: back pressure bounds them.
  if (local.history.bytesAfter(learner.cursor) - app.clients.bytesInFlight <= limit) return undefined;
  return `synchronization is more than ${limit} bytes behind: the learner's link or disk is slower than the writes`;
}

/** There is no grace period: once another voter fails, a follower cannot be dropped, and all writes wait for its backlog. */
function whyBacklogIsTooLong(
  learner: LearnerProgress,
  leading: Leading,
  { local, app }: RoleParts,
): string | undefined {
  if (!learner.queue.isLagging) return undefined;
  const limit = lagBytesMax(local.options, app.treeBytes, learner.catchUpBytes);
  if (learner.queue.sharedBytes - app.clients.bytesInFlight <= limit || isNeeded(learner, leading)) return undefined;
  return `send backlog exceeds ${limit} bytes, so a new synchronization is shorter`;
}
