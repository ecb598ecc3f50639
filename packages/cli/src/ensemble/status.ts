// Collects the status of all members. `clusterStatus` of the server package computes lag and quorum from it.

import { askMember, fourLetterWord } from '@corral/admin-client';
import { clusterStatus } from '@corral/doctor';
import type { ClusterStatus } from '@corral/doctor';
import { AdminPorts } from '../admin-client/admin-ports.ts';
import type { Context } from '../lib/context.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import type { Target } from '../connection/target.ts';
import { collect } from './discovery.ts';
import type { Queried, ReportedId } from './discovery.ts';
import { queryTimeoutMs, serversOf, withSession } from '../connection/servers.ts';

interface SurveyOptions {
  readonly adminPort?: number | undefined;
  readonly commandUrl?: string | undefined;
  /** The timeout of each query. By default it is short, so that a silent member leaves the other answers current. */
  readonly queryMs?: number | undefined;
}

export async function survey(
  { target, timeout }: Pick<GlobalOptions, 'target' | 'timeout'>,
  context: Context,
  { adminPort, commandUrl = '/commands', queryMs = Math.min(timeout, queryTimeoutMs) }: SurveyOptions = {},
): Promise<ClusterStatus> {
  const address = serversOf(target);
  const ports = new AdminPorts({ target, timeout: queryMs });
  const { seen, config } = await collect(address, {
    ask: (endpoint) =>
      adminPort === undefined
        ? askMember(endpoint, address, queryMs)
        : ports.statusAt({ host: endpoint.host, port: adminPort, tls: address.endpoints.at(0)?.tls, commandUrl }),
    async readConfig(endpoints) {
      try {
        return (await withSession(target, endpoints, timeout, (client) => client.getConfig({ timeout }))).config;
      } catch (error) {
        context.stderr.write(`the configuration could not be read: ${(error as Error).message}\n`);
        return null;
      }
    },
    identify: (endpoint, facts) => serverIdOf(target, { endpoint, facts }, queryMs),
  });
  return clusterStatus(seen, config);
}

/** Gets the server id from `conf`, or else its lowest byte from the id of a new session. */
export async function serverIdOf(target: Target, { endpoint, facts }: Queried, queryMs: number): Promise<ReportedId> {
  if (facts.kind !== 'serving') return null;
  const conf = await fourLetterWord('conf', endpoint, queryMs).catch(() => '');
  const reported = /^serverId=(\d+)$/m.exec(conf)?.[1];
  if (reported !== undefined) return { value: Number(reported), isWhole: true };
  return withSession(target, [endpoint], queryMs, ({ session }) => {
    const id = session === null ? null : Number(BigInt.asUintN(64, session.id) >> 56n);
    return Promise.resolve(id === null ? null : { value: id, isWhole: false });
  }).catch(() => null);
}
