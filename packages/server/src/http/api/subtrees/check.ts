// Finds out before the first write whether the server would refuse a part of a plan.

import { ProblemError } from '@corral/api';
import { errorTable, parentPath, systemPaths } from '@corral/protocol';
import { isWithin } from '../../../history/scope.ts';
import { holdOf } from '../../../history/writer/acls.ts';
import { conflictCodes } from '../../../history/writer/apply.ts';
import { inTurns } from '../../../history/writer/goal.ts';
import type { LiveTree } from '../../../history/writer/live-tree.ts';
import type { Plan } from '../../../history/writer/plan.ts';
import { aclPathOf, emptyNode, tryOut } from '../../../history/writer/requests.ts';
import { scheduleOf } from '../../../history/writer/schedule.ts';
import type { TreeCall } from '../context/call.ts';
import { memoryMax } from '../operations/session-tree.ts';

export async function checkChange(plan: Plan, call: TreeCall): Promise<void> {
  const tree = call.tree.live(memoryMax);
  await call.tree.checkPermissions?.(plan);
  await inTurns(plan.steps, ({ path }) => {
    if (isWithin(tree.fullPath(path), systemPaths.zookeeper))
      throw new ProblemError('Forbidden', `${path} belongs to the server; nothing was changed`, { path });
  });
  await tryOutPlan(plan, tree, call.signal);
}

/** Tries out one write for each combination of ACLs and node type, in a transaction that cannot commit. */
export async function tryOutPlan(plan: Plan, tree: LiveTree, signal: AbortSignal): Promise<void> {
  const tried = new Set<string>();
  const newAcls = new Set(plan.steps.filter(({ op }) => op === 'setAcl').map(({ path }) => path));
  await inTurns(plan.steps, async ({ op, path, after = emptyNode }) => {
    if (op === 'advanceSequence') return;
    // The highest missing node stands in for one whose parent does not exist yet.
    const operation = { op, path, node: { ...after, data: null } };
    if (op === 'create')
      while (operation.path !== '/' && !plan.live.has(parentPath(operation.path)))
        operation.path = parentPath(operation.path);
    const guard = aclPathOf(operation);
    const acl = plan.live.get(guard)?.acl ?? [];
    // An unknown ACL may differ from every other.
    const key = JSON.stringify([op, acl.length === 0 ? guard : acl, after.acl, after.kind]);
    // The writer first replaces an ACL that changes anyway, or that an interrupted run has left.
    if (tried.has(key) || holdOf(acl) !== undefined || (op !== 'setAcl' && newAcls.has(guard))) return;
    tried.add(key);
    signal.throwIfAborted();
    const code = (await tryOut(tree, [operation]))?.code;
    // The deletes of a restore may make room for its creates.
    if (code === undefined || conflictCodes.has(code) || (code === 'QuotaExceeded' && !plan.goal.mode)) return;
    throw new ProblemError(code, `${op} ${path}: ${errorTable[code].meaning}; nothing was changed`, { path });
  });
}

/** Throws if a request would be too large, or a sequence counter cannot be raised. */
export async function checkSchedule(plan: Plan, call: TreeCall): Promise<void> {
  await scheduleOf(call.tree.live(memoryMax), plan).catch((error: unknown) => {
    if (plan.goal.mode !== 'move' || !(error instanceof ProblemError) || error.problem.code !== 'TooLarge') throw error;
    throw new ProblemError('TooLarge', `${error.message}. A move is one transaction; copy and then delete instead`);
  });
}
