// The goals of import, sync, cp and mv, for the writer of subtrees.

import { OtherReadersError, goalOfCopy, hasProtectedValue, planOf, readLive, sparingRoot } from '@corral/history';
import type { CopyOptions, Goal, LiveNodes, Plan, Step } from '@corral/history';
import { parentPath } from '@corral/protocol';
import type { Task } from '../connection/with-client.ts';
import { UsageError } from '../lib/exit-codes.ts';
import { writable } from '../nodes/masked-acl.ts';
import { absolutePath } from '../nodes/subtree.ts';
import type { CopiedNode } from '../nodes/subtree.ts';
import { liveTree, wireAcl } from './live-tree.ts';
import { throwAsConflict } from './write-plan.ts';

type Copy = CopyOptions & { readonly nodes: readonly CopiedNode[] };

export function copyGoal(task: Task, copy: Copy): Promise<Goal> {
  const nodes = copy.nodes.map(({ path, type, ttl = 0, hidesKind = false, data, acl, audience, sequence }) => ({
    path,
    kind: type,
    ttlMs: ttl,
    hidesKind,
    data,
    acl: wireAcl(acl),
    audience,
    sequence,
  }));
  return goalOfCopy(liveTree(task), nodes, copy);
}

export const hasProtectedValues = (nodes: readonly CopiedNode[]): boolean =>
  nodes.some((node) => hasProtectedValue({ ...node, acl: wireAcl(node.acl) }));

/** Like `throwAsConflict`, and names the options that decide who may read the copies. */
export function throwWithChoices(error: unknown): never {
  if (error instanceof OtherReadersError) {
    if (error.isOnlyAcls) error.message += '\n--acl gives existing nodes the ACLs of their source';
    error.message += '\n--allow-other-readers writes the values for whoever may read at the destination';
  }
  return throwAsConflict(error);
}

/** Fails if a node would replace an ephemeral node, or be deleted while it has an ephemeral child. */
export function refuseEphemerals({ targets }: Goal, live: LiveNodes): void {
  for (const [path, { kind }] of live) {
    if (kind === 'ephemeral' && (targets.has(path) || !targets.has(parentPath(path))))
      throw new UsageError(`cannot write ${path} or delete its parent: it is an ephemeral node of another session`);
  }
}

/**
 * Plans an import or sync. `changes` are the steps that these report: not those for counters or implied parents.
 * @param from the path of the source in messages
 */
export async function planCopy(
  task: Task,
  copy: Copy,
  from: string = copy.to,
): Promise<{ plan: Plan; changes: Step[] }> {
  const goal = sparingRoot(await copyGoal(task, copy));
  const live = await readLive(liveTree(task), goal);
  refuseEphemerals(goal, live);
  const needsAcl = ({ path }: CopiedNode): boolean =>
    absolutePath(copy.to, path) !== '/' && (copy.existing.only === undefined || !live.has(absolutePath(copy.to, path)));
  writable(copy.nodes.filter(needsAcl), from, { acl: true });
  const plan = await planOf(goal, live).catch(throwWithChoices);
  const listed = new Set(copy.nodes.map(({ path }) => absolutePath(copy.to, path)));
  const isChange = ({ op, path }: Step): boolean =>
    op === 'delete' || (op !== 'advanceSequence' && path !== '/' && listed.has(path));
  return { plan, changes: plan.steps.filter(isChange) };
}
