// Finds out whether enforceQuota is on. No request returns the setting, and no single create exceeds a quota that has room
// for a node. So this puts a quota of 0 nodes on an unused path, dry-runs a create there, and removes the quota.

import { randomUUID } from 'node:crypto';
import { ZkError } from '@corral/client';
import { quotaLimitsName, quotaStatsName, systemPaths } from '@corral/protocol';
import { ifAllowed, joined } from '../nodes/walk.ts';
import type { Task } from '../connection/with-client.ts';
import { errorOf } from './preflight.ts';
import { emptyNode } from '../nodes/write.ts';

/**
 * True if the servers enforce hard quotas; false also if the client may not probe. The node `top` must have a quota.
 */
export async function enforcesQuotas(task: Task, top: string): Promise<boolean> {
  // Fall back to probing under `/`, because the node `top` may not exist or may deny creates.
  return (await probe(task, top)) ?? (await probe(task, '/')) ?? false;
}

async function probe(task: Task, parent: string): Promise<boolean | undefined> {
  const { client, call } = task;
  const path = joined(parent, `corral-quota-probe-${randomUUID()}`);
  const quota = systemPaths.quota + path;
  const [limits, stats] = [joined(quota, quotaLimitsName), joined(quota, quotaStatsName)];
  try {
    // Use container and ephemeral nodes, so that the server removes the probe's quota if this command is killed.
    await client
      .multi()
      .create(quota, '', { mode: 'container' })
      .create(limits, 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=0', { mode: 'ephemeral' })
      .create(stats, 'count=0,bytes=0', { mode: 'ephemeral' })
      .commit(call);
  } catch (error) {
    if (ZkError.is(error) && !error.retryable) return undefined;
    throw error;
  }
  try {
    // Sync first: the leader enforces quotas, and may apply the probe's quota later than this client's server.
    await client.sync(path, call);
    const code = await errorOf(task, { op: 'create', path, node: emptyNode });
    if (code === 'QuotaExceeded') return true;
    return code === undefined ? false : undefined;
  } finally {
    await ifAllowed(client.multi().delete(limits).delete(stats).delete(quota).commit(call));
  }
}
