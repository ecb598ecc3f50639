// The consoles' view of an ensemble of which they could not check every member. Such a member is unknown: it
// counts neither as serving nor as failed.

import type { Alert, RouteOutput } from '@corral/api';
import { diagnoseLive, nameOf, outcomeOf } from '@corral/doctor';
import type { ClusterStatus, Finding, LiveFacts, MemberStatus } from '@corral/doctor';

const isUnchecked = ({ state }: MemberStatus): boolean => state === 'not asked';

const uncheckedVoters = ({ members }: ClusterStatus): number =>
  members.filter((member) => isUnchecked(member) && member.type === 'participant').length;

/** Lag is the distance to the leader's zxid, so it is unknown if the leader may exist but has not reported one. */
export function withKnownLag(status: ClusterStatus): ClusterStatus {
  const leader = status.members.find(({ role }) => role === 'leader');
  const isKnown = leader === undefined ? uncheckedVoters(status) === 0 : leader.zxid !== null;
  return isKnown ? status : { ...status, members: status.members.map((member) => ({ ...member, lag: null })) };
}

/** The findings that `alerts` has always had although they are no warnings. The others are only in `checks`. */
const listedKinds = new Set<Alert['kind']>(['answering', 'inStep', 'small', 'smallSoFar', 'ruled']);

/** The diagnosis, without the findings that an unchecked member could disprove. */
export function diagnosisJson(facts: LiveFacts): Required<Pick<RouteOutput<'GET /overview'>, 'alerts' | 'checks'>> {
  const { status } = facts;
  const isFounded = ({ kind, values }: Finding): boolean => {
    if (kind === 'leaderless') return uncheckedVoters(status) === 0;
    if (kind === 'inStep') return !status.members.some(isUnchecked);
    return values?.['state'] !== 'not asked';
  };
  const unknown = status.members.filter(isUnchecked).map(({ id, address, state, reason }): Alert => ({
    check: 'members',
    level: 'warning',
    outcome: 'unchecked',
    text: `the state of ${nameOf(id, address)} is unknown: ${reason ?? ''}`,
    kind: 'absent',
    values: { id, address, state, reason },
  }));
  const checked = diagnoseLive(facts).map(({ check, findings }) => ({
    check,
    all: [
      ...(check === 'members' ? unknown : []),
      ...findings.filter(isFounded).map(({ commands: _, ...one }): Alert => ({ check, ...one })),
    ],
  }));
  return {
    alerts: checked.flatMap(({ all }) => all).filter(({ level, kind }) => level !== 'ok' || listedKinds.has(kind)),
    checks: checked.map(({ check, all }) => ({
      check,
      outcome: outcomeOf(all),
      remarks: all.filter(({ level }) => level === 'ok'),
    })),
  };
}
