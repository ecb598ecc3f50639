// Brings the facts for `corral migrate` from a running ensemble. It opens sessions and changes no node.

import { parseAddress } from '@corral/client';
import { accessPath, isKeyedId } from '@corral/core';
import type { SessionId } from '@corral/protocol';
import { askServer } from '@corral/server/cluster';
import type { ClusterStatus, MemberStatus, Port } from '@corral/server/cluster';
import { adminAddresses } from '../../admin-client/http.ts';
import { askMsMax, serversOf, withSession } from '../../connection/servers.ts';
import { survey } from '../../ensemble/status.ts';
import type { Context } from '../../lib/context.ts';
import { obstacleFindings } from '../../ensemble/quorum-obstacles.ts';
import { hasCode } from '../../lib/exit-codes.ts';
import { shown } from '../../lib/host-port.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { askDetails } from '../../admin-client/member-details.ts';
import type { Details } from '../../admin-client/member-details.ts';

export type Make = 'ZooKeeper' | 'Corral';

export interface Member extends MemberStatus, Details {
  /** Null while it does not serve. */
  readonly runs: Make | null;
  /** It has everything that the leader had a moment before. */
  readonly isCaughtUp: boolean;
}

export interface Facts extends Pick<ClusterStatus, 'quorum' | 'problems'> {
  readonly members: readonly Member[];
  /** For --server: every member that is reached as the command line asks, with or without TLS. It has no credentials. */
  readonly connectString: string;
  /** These two are only looked for on the way back, while every member runs Corral. */
  readonly hasAccessRules: boolean;
  readonly hasKeyedSessions: boolean;
}

const noDetails: Details = { settings: [], hasProperties: false, connections: null, metrics: null };

export async function look(
  to: Make,
  admin: string | undefined,
  globals: GlobalOptions,
  context: Context,
): Promise<Facts> {
  const servers = serversOf(globals.target);
  const named = admin === undefined ? null : adminAddresses(admin, servers);
  const askMs = Math.min(globals.timeout, askMsMax);
  // A firewall may swallow the question to a port that was only guessed.
  const adminMs = named === null ? askMs : globals.timeout;
  const complaints: string[] = [];
  const status = await survey(globals, { ...context, stderr: { write: (text) => complaints.push(text.trim()) } });
  const leader = status.members.find(({ role }) => role === 'leader');
  const { tls } = servers.endpoints[0];
  const ports = await Promise.all(status.members.map((member) => portOf(member, tls, askMs)));
  const members = await Promise.all(
    status.members.map(async (member, at): Promise<Member> => {
      const { id, state, version } = member;
      if (state !== 'serving') return { ...member, ...noDetails, runs: null, isCaughtUp: false };
      const endpoint = ports[at];
      const admins = named ?? adminAddresses(undefined, { ...servers, endpoints: [endpoint] });
      const details = id === null ? noDetails : await askDetails({ id, endpoint, admins, askMs, adminMs });
      // Under load a member is always a little behind, so it is asked again and held against the leader's earlier answer.
      const now = await askServer(endpoint, askMs);
      const isCaughtUp = now.kind === 'serving' && hasReached(now.zxid, BigInt(leader?.zxid ?? 0));
      return { ...member, ...details, runs: version?.includes('corral') === true ? 'Corral' : 'ZooKeeper', isCaughtUp };
    }),
  );
  const connectString = `${tls ? 'zks://' : ''}${ports.flatMap((port) => (port.tls === tls ? shown(port) : [])).join()}`;
  if (status.members.some(({ state }) => state === 'not serving'))
    for (const { level, text, advice } of await obstacleFindings(status, admin, globals))
      if (level === 'problem') complaints.push(`${text}. ${advice}`);
  const facts = { members, connectString, quorum: status.quorum, problems: [...status.problems, ...complaints] };
  const nothing = { hasAccessRules: false, hasKeyedSessions: false };
  if (to === 'Corral' || members.some(({ runs }) => runs !== 'Corral')) return { ...facts, ...nothing };
  try {
    return { ...facts, ...(await onlyOfCorral(ports, globals)) };
  } catch (error) {
    const problem = `a member gave no session, so access rules and passwords are unknown: ${(error as Error).message}`;
    return { ...facts, ...nothing, problems: [...facts.problems, problem] };
  }
}

/** The configuration may list a plain port, although the command line uses TLS. */
async function portOf({ address, state }: MemberStatus, tls: Port['tls'], askMs: number): Promise<Port> {
  const plain = parseAddress(address).endpoints[0];
  if (tls === undefined || state !== 'serving') return { ...plain, tls };
  return (await askServer({ ...plain, tls }, askMs)).kind === 'unreachable' ? plain : { ...plain, tls };
}

/** A new leader shows the start of its epoch, which is no transaction that anybody else could have. */
const hasReached = (zxid: bigint, leaders: bigint): boolean => zxid >= leaders || (leaders & 0xffff_ffffn) === 0n;

/** The id of a new session shows which kind of password a member hands out, and takes no permission to see. */
async function onlyOfCorral(endpoints: readonly Port[], { target, timeout }: GlobalOptions) {
  // Credentials that were given for TLS never travel without it.
  const anonymous = (endpoint: Port) => ({ server: shown(endpoint), auth: [], tls: undefined });
  const isSecure = serversOf(target).endpoints[0].tls !== undefined;
  const seen = await Promise.all(
    endpoints.map((endpoint) =>
      withSession(
        isSecure && endpoint.tls === undefined ? anonymous(endpoint) : target,
        [endpoint],
        timeout,
        async (client) => ({
          hasRules: await client.exists(accessPath, { timeout }).then(
            (stat) => stat !== null,
            (error: unknown) => hasCode(error, 'NoAuth') || Promise.reject(error as Error),
          ),
          isKeyed: isKeyedId(client.session!.id as SessionId),
        }),
      ),
    ),
  );
  return {
    hasAccessRules: seen.some(({ hasRules }) => hasRules),
    hasKeyedSessions: seen.some(({ isKeyed }) => isKeyed),
  };
}
