// Reads and changes the live tree for an undo or restore. It uses only ZooKeeper's operations, so it works on Apache.

import { limits } from '@corral/protocol';
import { batchesOf, sizeOf } from '@corral/server/history';
import type { Batch, Goal, LiveNodes, NodeState, Operation, Plan } from '@corral/server/history';
import type { Task } from '../../connection/with-client.ts';
import { hasCode } from '../../lib/exit-codes.ts';
import { checkNodeCount } from '../../nodes/capacity.ts';
import { probeSize } from '../../nodes/request-size.ts';
import { createOptionsOf, isSystemPath, isWithin } from '../../nodes/subtree.ts';
import { ifExists, inWindows, walk } from '../../nodes/walk.ts';
import type { Write } from '../../nodes/write.ts';
import { preflight } from '../../transfer/preflight.ts';
import { unthrottled } from '../../transfer/throttle.ts';
import { clientAcl } from './values.ts';

/** Every server accepts a request of this size. */
const smallBytes = 3000;

export async function readLive(task: Task, { targets, prunes }: Goal): Promise<LiveNodes> {
  const { client, call } = task;
  // Sync first, so that reads from a follower see every change that the leader has committed.
  await client.sync('/', call);
  const sizes = new Map<string, number>();
  for (const [path, { node }] of targets)
    if (prunes === undefined || !isWithin(path, prunes)) sizes.set(path, node?.data?.length ?? 0);
  if (prunes !== undefined && (await client.exists(prunes, call)) !== null)
    for await (const { path, stat } of walk(client, prunes, call, { enters: (one) => !isSystemPath(one) }))
      checkNodeCount('tree', sizes.set(path, stat.dataLength).size);
  const read = async ([path]: [string, number]) => {
    const { node, only } = targets.get(path) ?? {};
    const reading = readNode(task, path).catch((error: unknown) => {
      // Ignore NoAuth on an ancestor of the restored nodes: only its existence matters.
      if (node && (only === 'existence' || only === 'nothing') && hasCode(error, 'NoAuth')) return node;
      throw error;
    });
    return { path, node: await ifExists(reading) };
  };
  const found = await inWindows(sizes, read, ([, bytes]) => bytes);
  return new Map(found.flatMap(({ path, node }) => (node === null ? [] : [[path, node]])));
}

async function readNode({ client, call }: Task, path: string): Promise<NodeState> {
  const { data, hasData, stat } = await client.get(path, call);
  const { acl } = await client.getAcl(path, call);
  return {
    data: hasData ? data : null,
    acl: acl.map(({ perms, ...id }) => ({ perms, id })),
    kind: stat.ephemeral ? 'ephemeral' : 'persistent',
    ttlMs: 0,
    version: stat.version,
    aversion: stat.aversion,
    czxid: Number(stat.czxid),
    mzxid: Number(stat.mzxid),
    mtime: stat.mtimeMs,
    children: stat.numChildren,
    // cversion counts the creates and the deletes of children.
    sequence: ((stat.cversion + stat.numChildren) >>> 0) / 2,
  };
}

const writtenNode = ({ data, acl, kind, ttlMs }: Operation['node']): Write['node'] => ({
  data,
  acl: clientAcl(acl),
  type: kind === 'ephemeral' ? 'persistent' : kind,
  ttl: ttlMs,
});

/** Packs the plan into transactions that the server accepts. Throws if it would refuse a step of a non-atomic plan. */
export async function checkedBatches(
  task: Task,
  plan: Plan,
  bytesMax: number = limits.frameBytesMax,
): Promise<Batch[]> {
  const batches = [...batchesOf(plan, bytesMax)];
  const sizes = batches.map((batch) => (batch.length > 1 ? batch.reduce((sum, one) => sum + sizeOf(one), 0) : 0));
  const largest = sizes.reduce((a, b) => Math.max(a, b), 0);
  try {
    if (largest > smallBytes) await unthrottled(task, () => probeSize(task, { op: 'multi', path: '/' }, largest));
  } catch (error) {
    if (!hasCode(error, 'TooLarge') || largest > bytesMax) throw error;
    return checkedBatches(task, plan, largest >> 2);
  }
  const writes = plan.steps.flatMap(({ op, path, before, after }): Write[] =>
    op === 'advanceSequence'
      ? []
      : [{ op: op === 'setAcl' ? 'setACL' : op, path, node: writtenNode(after ?? before!) }],
  );
  // Quotas are left to the writes themselves, because the plan's deletes may make room for its creates.
  if (batches.length > 1 || largest === 0) await preflight(task, writes, ['/']);
  return batches;
}

export function commit(task: Task, batch: Batch): Promise<unknown> {
  const { client, call } = task;
  if (batch.length === 1) return unthrottled(task, () => sendAlone(task, batch[0]));
  const multi = client.multi();
  for (const { op, path, node, version } of batch) {
    if (op === 'create') multi.create(path, node.data, createOptionsOf(writtenNode(node)));
    else if (op === 'setData') multi.set(path, node.data, { version });
    else if (op === 'delete') multi.delete(path, { version });
    else multi.check(path, 'any');
  }
  return unthrottled(task, () => multi.commit(call));
}

function sendAlone({ client, call }: Task, { op, path, node, version }: Operation): Promise<unknown> {
  if (op === 'create') return client.create(path, node.data, { ...createOptionsOf(writtenNode(node)), ...call });
  if (op === 'setData') return client.set(path, node.data, { version, ...call });
  if (op === 'setAcl') return client.setAcl(path, clientAcl(node.acl), { version, ...call });
  return client.delete(path, { version, ...call });
}
