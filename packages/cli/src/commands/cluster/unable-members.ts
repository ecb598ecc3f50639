// Finds the servers that could not apply a change of members, and says why a change must be refused for them. Only a
// server's own word counts: Apache, earlier releases and servers that do not answer are taken to be able.

import { fourLetterWord } from '@corral/admin-client';
import type { Port } from '@corral/admin-client';
import { parseAddress } from '@corral/client';
import type { Endpoint } from '@corral/client';
import { clientEndpoint, listed, quorumFacts } from '@corral/doctor';
import type { MemberStatus, Preview } from '@corral/doctor';
import type { EnsembleConfig } from '@corral/protocol';
import { askVote } from '../../admin-client/reported-admin.ts';
import type { Servers } from '../../connection/servers.ts';

/** `disabled` would keep the old list. `read-only` would halt. */
export type Inability = 'disabled' | 'read-only';
export type Unable = ReadonlyMap<number, Inability>;

export const endpointOf = ({ address }: MemberStatus): Endpoint => parseAddress(address).endpoints[0];

/** Asks the surveyed members that have answered. */
export function unableMembers(members: readonly MemberStatus[], servers: Servers, queryMs: number): Promise<Unable> {
  const running = members.filter(({ state }) => state === 'serving' || state === 'not serving');
  return askAll(
    running.map((member) => [member.id, endpointOf(member)]),
    servers,
    queryMs,
  );
}

/** Asks the servers of `after` that the survey has not found, such as those that join. */
export function unableOthers(
  after: EnsembleConfig,
  surveyed: readonly MemberStatus[],
  servers: Servers,
  queryMs: number,
): Promise<Unable> {
  const members = [...after.members.values()];
  const ports = servers.endpoints.map(({ port }) => port);
  const others = members.filter(({ sid }) => !surveyed.some(({ id }) => id === sid));
  return askAll(
    others.map((member) => [member.sid, clientEndpoint(member, members, ports)]),
    servers,
    queryMs,
  );
}

async function askAll(
  asked: readonly (readonly [sid: number | null, endpoint: Endpoint | null])[],
  { endpoints }: Servers,
  queryMs: number,
): Promise<Unable> {
  // A server.N line does not mark a TLS port, and the queries hold no secret.
  const transports = [...new Set([endpoints.at(0)?.tls, undefined])];
  const unable = new Map<number, Inability>();
  const ask = async ([sid, endpoint]: (typeof asked)[number]): Promise<void> => {
    if (sid === null || endpoint === null) return;
    for (const tls of transports) {
      const found = await askOne(sid, { ...endpoint, tls }, queryMs);
      if (found === 'silent') continue;
      if (found !== undefined) unable.set(sid, found);
      return;
    }
  };
  await Promise.all(asked.map(ask));
  return unable;
}

async function askOne(sid: number, endpoint: Port, queryMs: number): Promise<Inability | 'silent' | undefined> {
  const vote = await askVote(endpoint, queryMs);
  if ('reason' in vote) return vote.clientPort === undefined ? undefined : 'silent';
  if (vote.server_id !== undefined) {
    // Another server may answer at the address, as when it is local to the members' machines.
    if (vote.server_id !== sid) return undefined;
    return vote.reconfig_enabled === false ? 'disabled' : vote.can_store_config === false ? 'read-only' : undefined;
  }
  // A whitelist that was written for Apache lacks `vote`.
  const mntr = await fourLetterWord('mntr', endpoint, queryMs).catch(() => '');
  if (/^zk_reconfig_enabled\t0$/m.test(mntr)) return 'disabled';
  return /^zk_can_store_config\t0$/m.test(mntr) ? 'read-only' : undefined;
}

/** One sentence for each reason to refuse the change; none if it may be submitted. */
export function refusalsOf(planned: Preview, unable: Unable, members: readonly MemberStatus[]): string[] {
  if (planned.changesNothing) return [];
  const sids = [...unable.keys()].sort((a, b) => a - b);
  const staying = sids.filter((sid) => planned.after.members.has(sid));
  if (staying.length > 0) return staying.map((sid) => `server ${sid} ${consequences[unable.get(sid)!]}`);
  const leader = members.find(({ role }) => role === 'leader')?.id ?? -1;
  if (unable.has(leader))
    return [
      `server ${leader} leads, but cannot apply a change of members: to remove it, first run \`corral cluster transfer-leader --to ID\` with the id of a voter that stays`,
    ];
  // The current voters must acknowledge the change too, and those that halt do not.
  const { voters } = quorumFacts(planned.before);
  const halting = voters.filter((sid) => unable.get(sid) === 'read-only');
  const isDown = (sid: number): boolean =>
    members.some(({ id, state }) => id === sid && (state === 'unreachable' || state === 'not serving'));
  const left = voters.filter((sid) => !halting.includes(sid) && !isDown(sid));
  if (halting.length === 0 || quorumFacts(planned.before, left).survives >= 0) return [];
  return [
    `the change would halt the voters that cannot write their configuration (${listed(halting)}), and the others that serve (${listed(left)}) form no quorum to commit it`,
  ];
}

const consequences: Readonly<Record<Inability, string>> = {
  disabled: 'lacks reconfigEnabled=true, and would keep the old list of members',
  'read-only': 'could not write to the directory of its zoo.cfg when it started, and would halt',
};
