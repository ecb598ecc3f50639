// The writes of import, sync and cp. All are planned and checked before the first is made; a dry run stops after the plan.

import { parentPath } from '@corral/protocol';
import type { Context } from '../context.ts';
import { createOptionsOf } from '../copy.ts';
import { hasCode, ifThere } from '../tree.ts';
import { warn } from '../user-input.ts';
import type { Task } from '../with-client.ts';
import { countingChanges } from './progress.ts';
import { enforcesQuotas } from './quota-probe.ts';
import { sumQuotas } from './quotas.ts';
import { isReadOnly, rehearse } from './rehearse.ts';
import { emptyNode, refusal } from './write.ts';
import type { Write } from './write.ts';

export interface Plan {
  readonly writes: readonly Write[];
}

/** Throws the error that one of the writes would get. With `parents`, missing ancestors are added. */
export async function plan(
  task: Task,
  wanted: readonly Write[],
  context: Context,
  { parents = true } = {},
): Promise<Plan> {
  const writes = parents ? await withParents(task, wanted) : wanted;
  const sums = await sumQuotas(task, writes);
  const withinQuota = sums.filter(({ excess }) => excess === undefined).map(({ top }) => top);
  const unlocking = await rehearse(task, writes, withinQuota);
  for (const { top, excess } of sums) {
    if (excess === undefined) continue;
    if (await enforcesQuotas(task, top)) throw refusal(excess.write, 'QuotaExceeded', excess.problem);
    warn(context, `${excess.problem}; with enforceQuota, they stop at ${JSON.stringify(excess.write.path)}`);
  }
  // A new ACL may forbid the other writes, so it comes last unless they need it.
  const isLast = (write: Write): boolean => write.op === 'setACL' && !unlocking.has(write);
  return { writes: [...writes.filter((write) => !isLast(write)), ...writes.filter(isLast)] };
}

/** Fails as the real run would, except for a client that may only read: it gets its preview, with a warning. */
export async function dryRun(task: Task, wanted: readonly Write[], context: Context): Promise<void> {
  try {
    await plan(task, wanted, context);
  } catch (error) {
    if (!hasCode(error, 'NoAuth') || !(await isReadOnly(task, await withParents(task, wanted)))) throw error;
    warn(context, 'this identity may make none of these changes (NoAuth), so the server has not checked them');
  }
}

async function withParents(task: Task, wanted: readonly Write[]): Promise<Write[]> {
  const known = new Set<string>();
  const writes: Write[] = [];
  for (const write of wanted) {
    const missing: Write[] = [];
    known.add(write.path);
    for (let path = parentPath(write.path); write.op === 'create' && !known.has(path); path = parentPath(path)) {
      known.add(path);
      if ((await lookUp(task, path)) !== null) break;
      missing.unshift({ op: 'create', path, node: emptyNode, isImplied: true });
    }
    writes.push(...missing, write);
  }
  return writes;
}

/** Null for a missing node. One that may not be read counts as present: it may still be writable. */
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

export async function apply(task: Task, { writes }: Plan, context: Context): Promise<void> {
  // A create makes its missing parents in the same transaction.
  const named = writes.filter(({ isImplied }) => isImplied !== true);
  await countingChanges(context, named.length, async (onDone) => {
    for (const write of named) {
      await send(task, write);
      onDone();
    }
  });
}

function send({ client, call }: Task, { op, path, node, version = 'any' }: Write): Promise<unknown> {
  switch (op) {
    case 'create':
      return client.create(path, node.data, { ...createOptionsOf(node), parents: 'persistent', ...call });
    case 'setData':
      return client.set(path, node.data, { version, ...call });
    case 'setACL':
      return client.setAcl(path, node.acl, call);
    case 'delete':
      return ifThere(client.delete(path, call));
  }
}
