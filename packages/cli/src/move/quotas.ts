// Adds up planned writes against hard quotas. A rehearsal cannot: servers compare each operation with the committed usage.

import { parentPath, quotaLimitsName, systemPaths } from '@corral/protocol';
import { noLimit, parseQuota, readQuota } from '@corral/shell';
import { isWithin } from '../copy.ts';
import { ifAllowed, ifThere, joined } from '../tree.ts';
import type { Task } from '../with-client.ts';
import type { Write } from './write.ts';

export interface QuotaSum {
  readonly top: string;
  /** The first write beyond a hard limit. Absent if all fit. */
  readonly excess?: { readonly write: Write; readonly problem: string };
}

/** One result for each readable quota that covers a write. */
export async function sumQuotas(task: Task, writes: readonly Write[]): Promise<QuotaSum[]> {
  const { client, call } = task;
  // Quotas cannot be read from below a chroot.
  if (client.fullPath('/') !== '/') return [];
  // Deletes come last, so they make no room.
  const growing = writes.filter(({ op }) => op === 'create' || op === 'setData');
  const touched = new Set<string>();
  for (let { path } of growing) for (; !touched.has(path); path = parentPath(path)) touched.add(path);
  const sums: (QuotaSum | null)[] = [];
  const open = ['/'];
  for (const path of open) {
    if (!touched.has(path)) continue;
    const found = await ifAllowed(ifThere(client.children(systemPaths.quota + (path === '/' ? '' : path), call)));
    for (const name of found?.children ?? []) {
      if (name === quotaLimitsName && path !== '/') sums.push(await sumQuota(task, path, growing));
      else open.push(joined(path, name));
    }
  }
  return sums.filter((sum) => sum !== null);
}

const addedNodes = ({ op }: Write): number => (op === 'create' ? 1 : 0);
const addedBytes = ({ node, oldBytes = 0 }: Write): number => (node.data?.length ?? 0) - oldBytes;

async function sumQuota({ client, call }: Task, top: string, writes: readonly Write[]): Promise<QuotaSum | null> {
  const quota = await ifAllowed(readQuota(client, top, call));
  // Servers ignore a quota without a statistics node.
  if (quota === null || quota.usage === '') return null;
  const usage = parseQuota(quota.usage);
  const inside = writes.filter(({ path }) => isWithin(path, top));
  const kinds = [
    ['nodes', quota.limits.countHardLimit, usage.count, addedNodes],
    ['bytes', quota.limits.byteHardLimit, usage.bytes, addedBytes],
  ] as const;
  for (const [unit, limit, used, added] of kinds) {
    if (limit <= noLimit) continue;
    let [sum, peak] = [Number(used), 0];
    let write: Write | undefined;
    for (const one of inside) {
      sum += added(one);
      peak = Math.max(peak, sum);
      if (added(one) !== 0 && sum > limit) write ??= one;
    }
    const problem = `${JSON.stringify(top)} has a hard quota of ${limit} ${unit}, and the writes need ${peak} before any delete`;
    if (write !== undefined) return { top, excess: { write, problem } };
  }
  return { top };
}
