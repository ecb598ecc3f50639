// The leader's log lines about learners. They are rate-limited, because any host can connect under any id.

import type { EnsembleNote, PeerLink } from '../../contract/effects.ts';
import type { MemberState } from '../member-state.ts';
import { burstMax } from '../throttled-log.ts';
import type { LearnerProgress } from './learner-progress.ts';

/** Logs up to `burstMax` lines of a kind per minute for a member, and one for all non-members together. */
export function logLearner(
  { quorums, repeated, now }: MemberState,
  sid: number,
  kind: string,
  level: EnsembleNote['level'],
  message: string,
  fields: NonNullable<EnsembleNote['fields']>,
  allowsBurst = true,
): void {
  const isMember = quorums.knows(sid);
  const who = isMember ? `server ${sid}` : 'a non-member';
  repeated.write(now, `${who} ${kind}`, level, message, fields, isMember && allowsBurst ? burstMax : 1);
}

export function logDisconnect(
  local: MemberState,
  { sid, state, link, hasHistory }: LearnerProgress,
  reason: string,
): void {
  const fields = { sid, address: link.address, reason };
  const what = hasHistory ? `lost the connection to learner ${sid}` : 'connection to a learner closed';
  const kind = `lost ${hasHistory ? '' : `${state} ${hostOf(link)} ${reason.replace(/\d+/g, '')}`}`;
  logLearner(local, sid, kind, 'warn', what, fields, hasHistory);
}

const hostOf = ({ address }: PeerLink): string => address.replace(/:\d+$/, '');
