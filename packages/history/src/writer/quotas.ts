// Checks the total of a copy against hard quotas. A trial cannot do that, because servers compare each operation
// separately with the committed usage. All paths here include the chroot.

import { randomUUID } from 'node:crypto';
import { parseLimits } from '@corral/core/storage';
import { absolutePath, quotaLimitsName, quotaStatsName, systemPaths } from '@corral/protocol';
import { isWithin } from '../scope.ts';
import type { LiveTree } from './live-tree.ts';
import type { Plan, Step } from './plan.ts';
import { commit, emptyNode, readAtRoot, tryOut } from './requests.ts';
import type { Operation } from './requests.ts';

interface Quota {
  readonly top: string;
  readonly unit: 'nodes' | 'bytes';
  readonly limit: number;
  readonly used: number;
}

/** The hard quotas that cover a target, and the subtrees whose quotas cannot be read. */
export async function quotasOf(tree: LiveTree, { goal }: Plan): Promise<{ quotas: Quota[]; unknown: string[] }> {
  const [quotas, unknown]: [Quota[], Set<string>] = [[], new Set()];
  const root = tree.fullPath('/');
  const isWritten = (path: string): boolean =>
    isWithin(root, path) || (isWithin(path, root) && goal.targets.has(root === '/' ? path : path.slice(root.length)));
  const read = async (top: string, name: string) => {
    const reply = await readAtRoot(tree, 'getData', `${systemPaths.quota}${top}/${name}`);
    if (reply === 'NoAuth') unknown.add(top);
    return typeof reply === 'string' ? 'malformed' : parseLimits(Buffer.from(reply.data ?? []).toString());
  };
  const open = [''];
  for (const top of open) {
    const reply = await readAtRoot(tree, 'getChildren', systemPaths.quota + top);
    if (reply === 'NoAuth') unknown.add(top || '/');
    const names = typeof reply === 'string' ? [] : (reply.children ?? []);
    for (const name of names) if (isWritten(`${top}/${name}`)) open.push(`${top}/${name}`);
    if (top === '' || !names.includes(quotaLimitsName)) continue;
    const [limits, usage] = [await read(top, quotaLimitsName), await read(top, quotaStatsName)];
    if (limits === 'malformed' || usage === 'malformed') continue;
    if (limits.countHard >= 0) quotas.push({ top, unit: 'nodes', limit: limits.countHard, used: usage.count });
    if (limits.bytesHard >= 0) quotas.push({ top, unit: 'bytes', limit: limits.bytesHard, used: usage.bytes });
  }
  return { quotas, unknown: [...unknown] };
}

/** The deletes of a copy run last, so they make no room. */
export const addedBytes = ({ op, before, after }: Step): number =>
  op === 'create' || op === 'setData' ? (after!.data?.length ?? 0) - (before?.data?.length ?? 0) : 0;

/** True if a copy exceeds the quota. Throws if the servers are known to enforce it. */
export async function exceeds(tree: LiveTree, { steps }: Plan, { top, unit, limit, used }: Quota): Promise<boolean> {
  let [sum, peak] = [used, 0];
  let first: Step | undefined;
  for (const step of steps) {
    const added = unit === 'bytes' ? addedBytes(step) : Number(step.op === 'create');
    if (added === 0 || !isWithin(tree.fullPath(step.path), top)) continue;
    sum += added;
    peak = Math.max(peak, sum);
    if (sum > limit) first ??= step;
  }
  if (first === undefined) return false;
  const root: LiveTree = { ...tree, fullPath: (path) => path };
  // The node `top` may be missing, or deny creates.
  if (((await enforces(root, top)) ?? (await enforces(root, '/'))) !== true) return true;
  const problem = `${top} has a hard quota of ${limit} ${unit}, and the writes need ${peak}, because nodes are deleted last`;
  throw tree.error('QuotaExceeded', first.op === 'create' ? 'create' : 'setData', first.path, problem);
}

/** No request returns enforceQuota. So this puts a quota of 0 nodes on an unused path, and tries a create there. */
async function enforces(root: LiveTree, parent: string): Promise<boolean | undefined> {
  const path = absolutePath(parent, `/corral-quota-probe-${randomUUID()}`);
  const create = (name: string, kind: Operation['node']['kind'], text: string): Operation => ({
    op: 'create',
    path: systemPaths.quota + path + name,
    node: { ...emptyNode, kind, data: Buffer.from(text) },
  });
  // The server removes these types if this process is killed.
  const nodes = [
    create('', 'container', ''),
    create(`/${quotaLimitsName}`, 'ephemeral', 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=0'),
    create(`/${quotaStatsName}`, 'ephemeral', 'count=0,bytes=0'),
  ];
  if (typeof (await commit(root, nodes)) !== 'number') return undefined;
  try {
    // The leader enforces quotas, and may apply this one later than the client's server.
    await root.sync();
    const refusal = await tryOut(root, [{ op: 'create', path, node: emptyNode }]);
    return refusal === undefined ? false : refusal.code === 'QuotaExceeded' || undefined;
  } finally {
    const deletes = nodes.toReversed().map((one): Operation => ({ ...one, op: 'delete' }));
    await commit(root, deletes);
  }
}
