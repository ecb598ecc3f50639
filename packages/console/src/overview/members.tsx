// The members of the ensemble as they are now, for the pages Overview and Cluster.

import type { Ensemble, Member } from '@corral/api';
import { remote } from '../api/client.ts';
import { formatCount } from '../format.ts';
import { roles, t } from '../strings/overview.ts';
import { t as remoteText } from '../strings/remote.ts';
import type { Tone } from '../ui/layout.tsx';
import { Ring } from './ring.tsx';

/** The role of a member, or why it has none. A role comes from another server, so it may be any text. */
export function roleText({ role, state }: Member): string {
  const key = role ?? state;
  return Object.hasOwn(roles, key) ? roles[key as keyof typeof roles] : roles.unknown;
}

/** The color of a member's role. */
export function toneOf({ role, state }: Member): Tone {
  if (state !== 'serving') return state === 'unreachable' ? 'bad' : 'warn';
  return role === 'follower' ? 'good' : role === 'observer' ? 'plain' : role === 'read-only' ? 'warn' : 'accent';
}

/** The state of the quorum in one sentence. */
export function quorumText({ quorum, members }: Ensemble): string {
  if (quorum === null) return remote() && members.at(0)?.role !== 'standalone' ? remoteText.unknownVoters : t.alone;
  const unasked = members.filter(({ state, type }) => state === 'not asked' && type === 'participant').length;
  if (remote() && unasked > 0) return remoteText.unasked(unasked);
  return `${t.votersUp(quorum.up, quorum.voters, quorum.size)} ${t.survives(quorum.survives)}`;
}

/** Draws the members as a ring, each labeled with its role, zxid and lag. */
export function MemberRing({ ensemble }: { readonly ensemble: Ensemble }) {
  const seats = ensemble.members.map((member) => ({
    name: String(member.id ?? '●'),
    notes: [
      member.isSelf && member.id !== null ? t.here(roleText(member)) : roleText(member),
      ...(member.zxid === null ? [] : [member.zxid]),
      ...(member.role === 'follower' || member.role === 'observer' ? [t.lag(formatCount(member.lag ?? 0))] : []),
    ],
    tone: toneOf(member),
    isLeader: member.role === 'leader' || member.role === 'standalone',
    isLinked: member.role === 'follower' || member.role === 'observer',
    isObserver: member.type === 'observer',
  }));
  return <Ring seats={seats} label={seats.map(({ name, notes }) => `${name}: ${notes.join(', ')}`).join('; ')} />;
}
