// The writes of import, sync and cp. All are planned and checked before the first is made; a dry run stops after the plan.

import { parentPath } from '@corral/protocol';
import type { Context } from '../lib/context.ts';
import { hasCode } from '../lib/exit-codes.ts';
import { warn } from '../lib/user-input.ts';
import type { Task } from '../connection/with-client.ts';
import { enforcesQuotas } from './quota-probe.ts';
import { atRoot, sumQuotas } from './quotas.ts';
import { isReadOnly, preflight } from './preflight.ts';
import { emptyNode, refusal } from '../nodes/write.ts';
import type { Write } from '../nodes/write.ts';

export interface Plan {
  readonly writes: readonly Write[];
  /** If true, send the writes one at a time. Needed near a quota limit, since servers count only committed writes. */
  readonly isSerial: boolean;
}

/**
 * Checks the writes without applying them, and throws the error that one would get. With `parents`, adds creates for
 * missing ancestors.
 */
export async function plan(
  task: Task,
  wanted: readonly Write[],
  context: Context,
  { parents = true } = {},
): Promise<Plan> {
  const writes = parents ? await withParents(task, wanted) : wanted;
  const { sums, unreadable } = await sumQuotas(task, writes);
  const withinQuota = sums.filter(({ excess }) => excess === undefined).map(({ top }) => top);
  const unlocking = await preflight(task, writes, withinQuota);
  for (const { top, excess } of sums) {
    if (excess === undefined) continue;
    if (await atRoot(task, (root) => enforcesQuotas(root, top)))
      throw refusal(excess.write, 'QuotaExceeded', excess.problem);
    warn(context, `${excess.problem}; with enforceQuota, the writes stop at ${JSON.stringify(excess.write.path)}`);
  }
  // Warn about unreadable quotas only for several writes: the server's dry run is exact for a single one.
  for (const top of writes.length > 1 ? unreadable : [])
    warn(
      context,
      `the quotas at and below ${JSON.stringify(top)} cannot be read; if a hard quota is enforced there, the writes may stop halfway`,
    );
  // A new ACL may forbid the plan's other writes, so setACL goes last unless it grants a permission they need.
  const isLast = (write: Write): boolean => write.op === 'setACL' && !unlocking.has(write);
  const freesBytes = writes.some(
    ({ op, node, oldBytes = 0 }) => op === 'setData' && (node.data?.length ?? 0) < oldBytes,
  );
  const isSerial = sums.some(({ excess }) => excess !== undefined || freesBytes);
  return { isSerial, writes: [...writes.filter((write) => !isLast(write)), ...writes.filter(isLast)] };
}

/** Checks the writes and throws as a real run would. A client without write permission gets a warning instead. */
export async function dryRun(task: Task, wanted: readonly Write[], context: Context): Promise<void> {
  try {
    await plan(task, wanted, context);
  } catch (error) {
    if (!hasCode(error, 'NoAuth') || !(await isReadOnly(task, await withParents(task, wanted)))) throw error;
    warn(
      context,
      'the dry run could not validate the changes on the server: this identity lacks the permission for all of them (NoAuth)',
    );
  }
}

async function withParents(task: Task, wanted: readonly Write[]): Promise<Write[]> {
  const known = new Set<string>();
  const created = new Set<string>();
  const writes: Write[] = [];
  for (const write of wanted) {
    const missing: Write[] = [];
    known.add(write.path);
    for (let path = parentPath(write.path); write.op === 'create' && !known.has(path); path = parentPath(path)) {
      known.add(path);
      if (!created.has(parentPath(path)) && (await lookUp(task, path)) !== null) break;
      missing.unshift({ op: 'create', path, node: emptyNode, isImplied: true });
    }
    for (const one of [...missing, write]) {
      writes.push(one);
      if (one.op === 'create') created.add(one.path);
    }
  }
  return writes;
}

/** Looks up a node; null if it is missing. On NoAuth the node counts as present, since it may still be writable. */
export async function lookUp(
  { client, call }: Task,
  path: string,
): Promise<{ ephemeral: boolean; dataLength: number } | null> {
  try {
    return await client.exists(path, call);
  } catch (error) {
    if (hasCode(error, 'NoAuth')) return { ephemeral: false, dataLength: 0 };
    throw error;
  }
}
