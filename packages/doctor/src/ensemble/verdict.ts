// The state of an ensemble, for both consoles. The word and the quorum's figures come from one decision, so they agree.

import type { Ensemble, RouteOutput } from '@corral/api';
import type { EnsembleConfig } from '@corral/protocol';
import { isQuorumSeen, servingVoters } from './members.ts';
import type { ClusterStatus, MemberStatus } from './members.ts';
import { isQuorum } from './quorum.ts';

export interface Verdict extends Pick<RouteOutput<'GET /health'>, 'state'>, Pick<Ensemble, 'quorum'> {}

const hasFailed = ({ state, role }: MemberStatus): boolean =>
  state === 'unreachable' || state === 'not serving' || role === 'read-only';

/**
 * A member keeps its role for seconds after it has lost its quorum. So a role proves a quorum only if enough voters serve,
 * or were not asked. `config` is undefined if the voters are unknown, or the server is standalone.
 */
export function verdictOf({ members, quorum }: ClusterStatus, config: EnsembleConfig | undefined): Verdict {
  const unasked = members.flatMap(({ id, type, state }) =>
    state === 'not asked' && type === 'participant' ? id! : [],
  );
  const serves =
    config === undefined
      ? isQuorumSeen(members) || members.some(({ role }) => role === 'standalone')
      : isQuorumSeen(members.filter(({ type }) => type !== 'observer')) &&
        isQuorum(config, new Set([...servingVoters(members), ...unasked]));
  const hasRivals = members.filter(({ role }) => role === 'leader').length > 1;
  const state = !serves ? 'down' : hasRivals || members.some(hasFailed) ? 'degraded' : 'healthy';
  if (quorum === null) return { state, quorum };
  const { voters, up, size, survives } = quorum;
  return {
    state,
    quorum: { voters, up, size, survives: serves ? Math.max(0, survives) : -1, unchecked: unasked.length },
  };
}
