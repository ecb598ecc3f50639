// Reports whether a member can vote and why it has no quorum, for the four-letter word and the admin command `vote`.

import type { AdminAnswers } from '@corral/protocol';
import type { ServerStatus } from './server-status.ts';

export const standalone = { error: 'a standalone server is not part of an ensemble' };

const shellWord = (text: string): string => (/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

export function vote(facts: ServerStatus): AdminAnswers['vote'] | typeof standalone {
  const ensemble = facts.ensemble();
  if (ensemble === undefined) return standalone;
  const { config } = facts;
  const { hasVote, hasData, historyId, obstacles } = ensemble.guards.status();
  const withPaths = (text: string): string =>
    text.replaceAll(/<(dataDir|dataLogDir)>/g, (_, key: 'dataDir' | 'dataLogDir') => shellWord(config[key]));
  return {
    server_id: ensemble.sid,
    client_ports: [config.clientPort, config.secureClientPort].filter((port) => port !== undefined),
    admin_port: config.adminEnabled ? config.adminPort : -1,
    admin_https: config.adminForceHttps,
    is_voter: ensemble.isVoter,
    has_vote: hasVote,
    has_data: hasData,
    history_id: historyId > 0 ? historyId.toString(16) : null,
    leader_id: ensemble.leader ?? -1,
    obstacles: obstacles.map(({ kind, reason, repair }) => ({ kind, reason, repair: withPaths(repair) })),
  };
}
