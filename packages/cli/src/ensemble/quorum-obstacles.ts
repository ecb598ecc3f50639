// Findings for servers that are running but not in a quorum. Each server reports its own reason and repair.

import { parseAddress } from '@corral/client';
import type { ClusterStatus, Finding } from '@corral/server/cluster';
import { adminAddresses } from '../admin-client/servers.ts';
import { queryTimeoutMs, serversOf } from '../connection/servers.ts';
import { isVote, voteAtAdminPort, voteAtClientPort } from '../admin-client/votes.ts';
import type { NoAnswer, Vote } from '../admin-client/votes.ts';
import type { GlobalOptions } from '../connection/with-client.ts';

export async function obstacleFindings(
  { members }: ClusterStatus,
  admin: string | undefined,
  { target, timeout }: GlobalOptions,
): Promise<Finding[]> {
  const servers = serversOf(target);
  const queryMs = Math.min(timeout, queryTimeoutMs);
  const tls = servers.endpoints.at(0)?.tls;
  const ask = async (address: string): Promise<Vote | NoAnswer> => {
    const [endpoint] = parseAddress(address).endpoints;
    const reply = await voteAtClientPort({ ...endpoint, tls }, queryMs);
    // Retry without TLS: a member with both client ports lists only the plaintext one in the configuration.
    return isVote(reply) || reply.isForbidden === true || tls === undefined
      ? reply
      : voteAtClientPort(endpoint, queryMs);
  };
  const waiting = members.filter(({ state, role }) => state === 'not serving' || role === 'read-only');
  const reply = await Promise.all(
    admin === undefined
      ? waiting.map(({ address }) => ask(address))
      : adminAddresses(admin, servers).map((endpoint) => voteAtAdminPort(endpoint, queryMs)),
  );
  const unasked = reply.flatMap((one): Finding[] =>
    isVote(one) || (one.isForbidden !== true && admin === undefined)
      ? []
      : [
          {
            level: 'warning',
            text: `${one.at} does not report whether it may vote in leader election; see its log`,
            advice: one.failure,
          },
        ],
  );
  const votes = reply.filter(isVote);
  return [...reasons(votes, admin === undefined ? '--server' : '--admin'), ...histories(votes), ...unasked];
}

/**
 * Lists each server's reasons for not joining a quorum. Adds server addresses to suggested `corral cluster` commands.
 */
const reasons = (votes: readonly Vote[], flag: string): Finding[] =>
  votes.flatMap(({ id, at, obstacles }) =>
    obstacles.map(({ kind, reason, repair }): Finding => {
      const addresses = kind === 'newerConfig' ? at : votes.map((vote) => vote.at).join();
      const advice = repair.replace(/`corral cluster [^`]+/, (command) => `${command} ${flag} ${addresses}`);
      return { level: 'problem', text: `server ${id} (${at}): ${reason}`, advice };
    }),
  );

/**
 * Reports servers whose data comes from different ensembles (their history ids differ). Until one history has a quorum,
 * no server can know which data is wrong.
 */
function histories(votes: readonly Vote[]): Finding[] {
  const known = votes.filter(({ historyId, hasVote }) => hasVote && historyId !== null);
  if (new Set(known.map(({ historyId }) => historyId)).size < 2) return [];
  const ids = known.map(({ id, historyId }) => `${historyId} on server ${id}`).join(', ');
  return [
    {
      level: 'problem',
      text: `the servers have the data of different ensembles, and form no quorum together: the history id is ${ids}`,
      advice:
        'Stop each server whose data is not wanted, move version-2 out of dataDir and dataLogDir, and start it again',
    },
  ];
}
