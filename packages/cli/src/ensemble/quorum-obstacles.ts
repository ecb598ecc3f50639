// Findings for servers that are running but not in a quorum. Each server reports its own reason and repair.

import { commandInRepair } from '@corral/admin-client';
import { parseAddress } from '@corral/client';
import type { ClusterStatus, Finding } from '@corral/doctor';
import { formatHostPort } from '@corral/protocol';
import { AdminPorts } from '../admin-client/admin-ports.ts';
import { adminAddresses } from '../admin-client/servers.ts';
import { commandText, connectionFlags, flagsForServers, loginReminder, withFlags } from '../connection/advice.ts';
import { queryTimeoutMs, serversOf } from '../connection/servers.ts';
import type { Servers } from '../connection/servers.ts';
import { isVote } from '../admin-client/votes.ts';
import type { NoAnswer, Vote } from '../admin-client/votes.ts';
import type { GlobalOptions } from '../connection/with-client.ts';

export async function obstacleFindings(
  { members }: ClusterStatus,
  admin: string | undefined,
  { target, timeout }: GlobalOptions,
): Promise<Finding[]> {
  const servers = serversOf(target);
  const ports = new AdminPorts({ target, timeout }, queryTimeoutMs);
  const tls = servers.endpoints.at(0)?.tls;
  const ask = (address: string): Promise<Vote | NoAnswer> =>
    ports.voteOfMember({ ...parseAddress(address).endpoints[0], tls });
  const waiting = members.filter(({ state, role }) => state === 'not serving' || role === 'read-only');
  const reply = await (admin === undefined
    ? Promise.all(waiting.map(({ address }) => ask(address)))
    : ports.votes(admin));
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
  const flagsFor = (addresses: readonly string[]): string =>
    commandText(
      admin === undefined
        ? flagsForServers(target, addresses)
        : [...connectionFlags(target), '--admin', addresses.map((at) => spelledIn(admin, at, servers)).join()],
    );
  const known = new Set([...votes.map(({ at }) => at), ...members.map(({ address }) => address)]);
  const all = flagsFor(admin?.split(',') ?? [...known]);
  const hasLeader = members.some(({ role }) => role === 'leader' || role === 'follower');
  const needsRecovery = !hasLeader && votes.some(({ obstacles }) => obstacles.some(advisesRecovery));
  const reminder = loginReminder(target, admin === undefined || target.isServerNamed === true);
  const overall = historyConflict(votes) ?? (needsRecovery ? recovery(all, votes, reminder) : undefined);
  return [...reasons(votes, flagsFor, reminder), ...unasked, ...(overall === undefined ? [] : [overall])];
}

/** The entry of --admin for the address `at`, which may have https:// and a path. */
const spelledIn = (admin: string, at: string, servers: Servers): string =>
  admin.split(',').find((entry) => formatHostPort(adminAddresses(entry, servers)[0]) === at) ?? at;

const advisesRecovery = ({ repair }: Vote['obstacles'][number]): boolean =>
  commandInRepair(repair)?.split(' ')[1] === 'recover';

/** Voters that still have their votes may know a repair that loses nothing, such as taking back an edit of zoo.cfg. */
const hasOtherRepair = ({ obstacles }: Vote): boolean =>
  obstacles.some((obstacle) => obstacle.kind === 'othersHaveNoVote' && !advisesRecovery(obstacle));

const recovery = (servers: string, votes: readonly Vote[], reminder: readonly string[]): Finding => ({
  level: 'problem',
  text: 'too few of the running members have a vote to elect a leader',
  advice:
    (votes.some(hasOtherRepair) ? 'Only if the advice above does not apply: start' : 'Start') +
    ` every member that is down. If no quorum forms, run \`corral cluster recover ${servers}\`, which shows ` +
    ['what may be lost and asks before it changes anything', ...reminder].join('. '),
});

/**
 * Lists each server's reasons for not joining a quorum. Adds server addresses to suggested `corral cluster` commands,
 * except for `recover`, which is advised once for the ensemble.
 */
const reasons = (
  votes: readonly Vote[],
  flagsFor: (addresses: readonly string[]) => string,
  reminder: readonly string[],
): Finding[] =>
  votes.flatMap(({ id, at, obstacles }) =>
    obstacles.map((obstacle): Finding => {
      const { kind, reason, repair } = obstacle;
      const addresses = kind === 'newerConfig' ? [at] : votes.map((vote) => vote.at);
      const words = commandInRepair(repair);
      const advice =
        words === undefined
          ? repair
          : [withFlags({ advice: repair, commands: [words] }, flagsFor(addresses)), ...reminder].join('. ');
      return {
        level: 'problem',
        text: `server ${id} (${at}): ${reason}`,
        ...(!advisesRecovery(obstacle) && { advice }),
      };
    }),
  );

/**
 * Reports servers whose data comes from different ensembles (their history ids differ). Until one history has a quorum,
 * no server can know which data is wrong.
 */
export function historyConflict(
  votes: readonly Pick<Vote, 'id' | 'historyId'>[],
): (Finding & { readonly advice: string }) | undefined {
  const known = votes.filter(({ historyId }) => historyId !== null);
  if (new Set(known.map(({ historyId }) => historyId)).size < 2) return undefined;
  const ids = known.map(({ id, historyId }) => `${historyId} on server ${id}`).join(', ');
  return {
    level: 'problem',
    text: `the servers have the data of different ensembles, and form no quorum together: the history id is ${ids}`,
    advice:
      'Stop each server whose data is not wanted, move version-2 out of dataDir and dataLogDir, and start it again',
  };
}
