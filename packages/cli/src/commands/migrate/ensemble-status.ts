// Collects the state of a running ensemble for `corral migrate`. It opens sessions but changes no node.

import { askServer, isCorral } from '@corral/admin-client';
import type { Port } from '@corral/admin-client';
import { parseAddress } from '@corral/client';
import { accessPath, isKeyedId } from '@corral/core';
import type { ClusterStatus, MemberStatus } from '@corral/doctor';
import type { SessionId } from '@corral/protocol';
import { formatHostPort } from '@corral/protocol';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { adminAddresses } from '../../admin-client/servers.ts';
import { queryTimeoutMs, serversOf, withSession } from '../../connection/servers.ts';
import { survey } from '../../ensemble/status.ts';
import type { Context } from '../../lib/context.ts';
import { obstacleFindings } from '../../ensemble/quorum-obstacles.ts';
import { hasCode } from '../../lib/exit-codes.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { askDetails } from '../../admin-client/member-details.ts';
import type { Details } from '../../admin-client/member-details.ts';

export type Product = 'ZooKeeper' | 'Corral';

export interface Member extends MemberStatus, Details {
  /** The software that the member runs, ZooKeeper or Corral; null while it is not serving. */
  readonly runs: Product | null;
  /** True if the member has reached the zxid that the leader reported just before. */
  readonly isCaughtUp: boolean;
}

export interface Facts extends Pick<ClusterStatus, 'quorum' | 'problems'> {
  readonly members: readonly Member[];
  /** A --server value without credentials. Lists the members reachable with the caller's TLS setting. */
  readonly connectString: string;
  /**
   * True if the ensemble has Corral access rules. Checked only with --back and while all members run Corral, as is
   * `hasKeyedSessions`.
   */
  readonly hasAccessRules: boolean;
  readonly hasKeyedSessions: boolean;
}

const noDetails: Details = { settings: [], hasProperties: false, connections: null, metrics: null };

export async function inspectEnsemble(
  to: Product,
  admin: string | undefined,
  globals: GlobalOptions,
  context: Context,
): Promise<Facts> {
  const servers = serversOf(globals.target);
  const named = admin === undefined ? null : adminAddresses(admin, servers);
  const queryMs = Math.min(globals.timeout, queryTimeoutMs);
  // Use a short timeout for a guessed port, since a firewall may drop the packets.
  const adminPorts = new AdminPorts(globals, named === null ? queryTimeoutMs : Infinity);
  const errors: string[] = [];
  const status = await survey(globals, { ...context, stderr: { write: (text) => errors.push(text.trim()) } });
  const leader = status.members.find(({ role }) => role === 'leader');
  const { tls } = servers.endpoints[0];
  const ports = await Promise.all(status.members.map((member) => portOf(member, tls, queryMs)));
  const members = await Promise.all(
    status.members.map(async (member, at): Promise<Member> => {
      const { id, state, version } = member;
      if (state !== 'serving') return { ...member, ...noDetails, runs: null, isCaughtUp: false };
      const endpoint = ports[at];
      const admins = named ?? [await adminPorts.of(endpoint)];
      const details = id === null ? noDetails : await askDetails({ id, endpoint, admins, ports: adminPorts, queryMs });
      // A member always lags under load, so compare its current zxid with the leader's earlier one.
      const now = await askServer(endpoint, queryMs);
      const isCaughtUp = now.kind === 'serving' && hasReached(now.zxid, BigInt(leader?.zxid ?? 0));
      return { ...member, ...details, runs: isCorral(version ?? '') ? 'Corral' : 'ZooKeeper', isCaughtUp };
    }),
  );
  const connectString = `${tls ? 'zks://' : ''}${ports.flatMap((port) => (port.tls === tls ? formatHostPort(port) : [])).join()}`;
  if (status.members.some(({ state }) => state === 'not serving'))
    for (const { level, text, advice } of await obstacleFindings(status, admin, globals))
      if (level === 'problem') errors.push(`${text}. ${advice}`);
  const facts = { members, connectString, quorum: status.quorum, problems: [...status.problems, ...errors] };
  const nothing = { hasAccessRules: false, hasKeyedSessions: false };
  if (to === 'Corral' || members.some(({ runs }) => runs !== 'Corral')) return { ...facts, ...nothing };
  try {
    return { ...facts, ...(await corralOnlyFeatures(ports, globals)) };
  } catch (error) {
    const problem = `cannot open a session on a member, so access rules and passwords are unknown: ${(error as Error).message}`;
    return { ...facts, ...nothing, problems: [...facts.problems, problem] };
  }
}

/** The configuration may list a plain port, although the command line uses TLS. */
async function portOf({ address, state }: MemberStatus, tls: Port['tls'], queryMs: number): Promise<Port> {
  const plain = parseAddress(address).endpoints[0];
  if (tls === undefined || state !== 'serving') return { ...plain, tls };
  return (await askServer({ ...plain, tls }, queryMs)).kind === 'unreachable' ? plain : { ...plain, tls };
}

/** True if `zxid` has caught up with the leader's. A new leader reports counter 0, which is not a real transaction. */
const hasReached = (zxid: bigint, leaders: bigint): boolean => zxid >= leaders || (leaders & 0xffff_ffffn) === 0n;

/** Detects features that ZooKeeper lacks. The id of a new session reveals its password scheme, and needs no permission. */
async function corralOnlyFeatures(endpoints: readonly Port[], { target, timeout }: GlobalOptions) {
  // Never send the credentials of a TLS target over a plaintext port.
  const anonymous = (endpoint: Port) => ({ server: formatHostPort(endpoint), auth: [], tls: undefined });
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
