// Collects the facts of a running ensemble for `corral doctor`.

import { askServer } from '@corral/admin-client';
import type { Port } from '@corral/admin-client';
import { parseAddress } from '@corral/client';
import { Inquiry, isOpenToAll, laggingMembers, sequencePercent, treeLimits } from '@corral/doctor';
import type { ClusterStatus, LiveFacts, TreeFacts } from '@corral/doctor';
import { formatHostPort } from '@corral/protocol';
import { hasCode } from '../../lib/exit-codes.ts';
import { queryTimeoutMs, serversOf } from '../../connection/servers.ts';
import { obstacleFindings } from '../../ensemble/quorum-obstacles.ts';
import { survey } from '../../ensemble/status.ts';
import type { Context } from '../../lib/context.ts';
import { ifAllowed, walk } from '../../nodes/walk.ts';
import { withClient } from '../../connection/with-client.ts';
import type { GlobalOptions, Task } from '../../connection/with-client.ts';
import { probeAdminPorts } from './admin-ports.ts';
import { localCas } from './local-cas.ts';

type SessionFacts = Pick<LiveFacts, 'tree' | 'isRootOpen' | 'write' | 'clockAheadMs'>;

const closedTree: TreeFacts = { nodes: 0, complete: false, crowded: [], heavy: [] };

export async function examineLive(
  globals: GlobalOptions,
  admin: string | undefined,
  context: Context,
): Promise<LiveFacts & Required<Pick<LiveFacts, 'obstacles'>>> {
  const status = await survey(globals, context);
  const named = new Map(serversOf(globals.target).endpoints.map((endpoint) => [formatHostPort(endpoint), endpoint]));
  const endpoints = new Map([...(await otherMembers(status, named)), ...named]);
  const [ofSession, lagging, obstacles] = await Promise.all([
    examineSession(globals),
    laggingMembers(status, ({ address }) => askServer(endpoints.get(address)!, queryTimeoutMs)),
    obstacleFindings(status, admin, globals),
  ]);
  // After the test write, so that each member's last fsync is a current one.
  const { reports, resolved } = await new Inquiry(queryTimeoutMs).reports(status, endpoints);
  const adminPorts = await probeAdminPorts(reports, endpoints, globals.target);
  const local = { named: new Set(named.keys()), localCas: await localCas(globals.target, context) };
  return { status, reports, resolved, lagging, obstacles, adminPorts, ...local, ...ofSession };
}

/** The members that have answered at the address of their server.N line, which does not say whether it uses TLS. */
function otherMembers({ members }: ClusterStatus, named: ReadonlyMap<string, Port>): Promise<[string, Port][]> {
  const [{ tls }] = named.values();
  const others = members.filter(
    ({ address, state }) => !named.has(address) && (state === 'serving' || state === 'not serving'),
  );
  return Promise.all(
    others.map(async ({ address }): Promise<[string, Port]> => {
      const [plain] = parseAddress(address).endpoints;
      const usesTls = tls !== undefined && (await askServer({ ...plain, tls }, queryTimeoutMs)).kind !== 'unreachable';
      return [address, usesTls ? { ...plain, tls } : plain];
    }),
  );
}

/** A session is always attempted, because a server that blocks `srvr` may still be serving. */
async function examineSession(globals: GlobalOptions): Promise<SessionFacts> {
  try {
    return await withClient(globals, 'one command', async (task) => {
      const tree = (await ifAllowed(scanTree(task))) ?? closedTree;
      const root = await ifAllowed(task.client.getAcl('/', task.call));
      return { tree, isRootOpen: root ? isOpenToAll(root.acl) : undefined, ...(await tryWrite(task)) };
    });
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'ConnectError' || hasCode(error, 'AuthFailed')) throw error;
    if ('mechanism' in error) throw error; // a server has answered, but the client has no ticket
    return { tree: null, write: 'no session' };
  }
}

async function scanTree({ client, call }: Task): Promise<TreeFacts> {
  const crowded: { path: string; children: number }[] = [];
  const heavy: { path: string; bytes: number }[] = [];
  const counters: { path: string; percent: number }[] = [];
  const denied: string[] = [];
  let nodes = 0;
  for await (const { path, stat } of walk(client, '/', call, { onDenied: (one) => void denied.push(one) })) {
    nodes += 1;
    const percent = sequencePercent(stat);
    if (percent >= treeLimits.sequencePercent) counters.push({ path, percent });
    if (stat.numChildren >= treeLimits.children) crowded.push({ path, children: stat.numChildren });
    if (stat.dataLength >= treeLimits.bytes) heavy.push({ path, bytes: stat.dataLength });
    if (nodes >= treeLimits.nodes) break;
  }
  return { nodes, complete: nodes < treeLimits.nodes && denied.length === 0, crowded, heavy, counters };
}

/** Creates and deletes a node to measure write latency and clock skew. */
async function tryWrite({ client, call }: Task): Promise<SessionFacts> {
  const began = performance.now();
  try {
    const { path, stat } = await client.create('/corral-doctor-', '', { mode: 'ephemeralSequential', ...call });
    const write = Math.round(performance.now() - began);
    const clockAheadMs = Math.round(Date.now() - write / 2 - stat.ctime.getTime());
    await client.delete(path, call);
    return { write, clockAheadMs };
  } catch (error) {
    // The check of the tree's size says why. A full tree of 0.2.0 answers QuotaExceeded.
    if (hasCode(error, 'BadArguments') || hasCode(error, 'QuotaExceeded')) return { write: 'tree full' };
    if (hasCode(error, 'NoAuth') || hasCode(error, 'NotReadOnly')) return { write: 'refused' };
    throw error;
  }
}
