// Log lines of a leader about learners. Anybody can come and go in any name, as often as they like: a few lines a
// minute are news if they are about a member.

import type { EnsembleNote, PeerLink } from '../../contract/effects.ts';
import type { Known } from '../member-state.ts';
import { newsMax } from '../throttled-log.ts';
import type { LearnerProgress } from './learner-progress.ts';

/** Writes a line about a server that learns here, or says so; one who only says so cannot fill the log. */
export function tellOfLearner(
  { quorums, repeated, now }: Known,
  sid: number,
  kind: string,
  level: EnsembleNote['level'],
  message: string,
  facts: NonNullable<EnsembleNote['facts']>,
  isNews = true,
): void {
  const isMember = quorums.knows(sid);
  const who = isMember ? `server ${sid}` : 'a stranger';
  repeated.tell(now, `${who} ${kind}`, level, message, facts, isMember && isNews ? newsMax : 1);
}

export function tellLost(known: Known, { sid, state, link, hasHistory }: LearnerProgress, reason: string): void {
  const facts = { sid, address: link.address, reason };
  const what = hasHistory ? `server ${sid} is lost as a learner` : 'connection to a learner closed';
  const kind = `lost ${hasHistory ? '' : `${state} ${hostOf(link)} ${reason.replace(/\d+/g, '')}`}`;
  tellOfLearner(known, sid, kind, 'warn', what, facts, hasHistory);
}

const hostOf = ({ address }: PeerLink): string => address.replace(/:\d+$/, '');
