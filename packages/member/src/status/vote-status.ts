// Reports whether a member can vote and why it has no quorum, for the four-letter word and the admin command `vote`.

import { formatEnsembleConfig, formatZxid } from '@corral/protocol';
import type { AdminAnswers } from '@corral/protocol';
import { shellQuote } from '@corral/text';
import type { EnsembleStatus, ServerStatus } from './server-status.ts';
import type { RemainingHistory } from './vote-recovery.ts';

export const standalone = { error: 'a standalone server is not part of an ensemble' };
export const embedded = {
  error: 'an embedded server cannot restart itself: stop it, and run `corral doctor --restore-vote` on its data',
};

export const historyFields = ({
  zxid,
  epoch,
  losses,
}: RemainingHistory): Omit<AdminAnswers['restore_vote'], 'server_id'> => ({ zxid: formatZxid(zxid), epoch, losses });

/** True if the vote is suspended. That includes a joining server, which may not know yet that it is a voter. */
export function lacksVote({ isVoter, guards }: EnsembleStatus): boolean {
  const { hasVote, obstacles } = guards.status();
  if (isVoter) return !hasVote;
  return obstacles.some(({ kind }) => kind !== 'othersHaveNoVote' && kind !== 'newerConfig' && kind !== 'awaitsData');
}

function historyOf({ recovery }: ServerStatus, ensemble: EnsembleStatus): AdminAnswers['vote']['history'] {
  if (!lacksVote(ensemble))
    return historyFields({ zxid: ensemble.guards.status().lastLogged, epoch: ensemble.currentEpoch, losses: [] });
  if (recovery === undefined) return embedded;
  const left = recovery.remaining();
  if (left === undefined) return null;
  return typeof left === 'string' ? { error: left } : historyFields(left);
}

/** The CLI finds the AdminServer by these fields, also that of a standalone server, and sends a password nowhere else. */
export function portFields({ config, assignedPorts, admin }: ServerStatus) {
  const { clientPort, secureClientPort } = { ...config, ...assignedPorts };
  return {
    client_ports: [clientPort, secureClientPort].filter((port) => port !== undefined),
    admin_port: admin?.port ?? (config.adminEnabled ? config.adminPort : -1),
    admin_addresses: admin?.addresses ?? [],
    admin_https: config.adminForceHttps,
    admin_certificates: config.adminCertificates,
  };
}

export function vote(facts: ServerStatus): AdminAnswers['vote'] | typeof standalone {
  const ensemble = facts.ensemble();
  const { config } = facts;
  const ports = { ...portFields(facts), ...(facts.selfCheck && { self_check: facts.selfCheck() }) };
  if (ensemble === undefined) return { ...standalone, ...ports };
  const { hasVote, hasData, historyId, nextConfig, obstacles } = ensemble.guards.status();
  const withPaths = (text: string): string =>
    text.replaceAll(/<(dataDir|dataLogDir)>/g, (_, key: 'dataDir' | 'dataLogDir') => shellQuote(config[key]));
  return {
    server_id: ensemble.sid,
    ...ports,
    is_voter: ensemble.isVoter,
    has_vote: hasVote,
    is_suspended: lacksVote(ensemble),
    has_data: hasData,
    history_id: historyId > 0 ? historyId.toString(16) : null,
    start_id: facts.recovery?.startId ?? null,
    configs: [ensemble.config, nextConfig].flatMap((one) => (one === undefined ? [] : [formatEnsembleConfig(one)])),
    reconfig_enabled: config.reconfigEnabled,
    can_store_config: ensemble.isConfigReadOnly !== true,
    history: historyOf(facts, ensemble),
    leader_id: ensemble.leader ?? -1,
    obstacles: obstacles.map(({ kind, reason, repair }) => ({ kind, reason, repair: withPaths(repair) })),
  };
}
