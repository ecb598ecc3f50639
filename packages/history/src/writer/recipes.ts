// Keeps a restore or a copy from breaking what `ids` and `lease` promise.

import { parentPath } from '@corral/protocol';
import { dataOfNextId, isLeaseMarker, listsIds, marksOf, nextIdIn } from '../recipe-nodes.ts';
import { inTurns, isRestore } from './goal.ts';
import type { Goal, Target } from './goal.ts';
import type { LiveNodes } from './live-tree.ts';

/** The target with a counter of at least `next`. */
export function withNextId(target: Target, next: bigint | undefined): Target {
  const own = nextIdIn(target.node?.data);
  if (own === undefined || next === undefined || next <= own) return target;
  return { ...target, node: { ...target.node!, data: dataOfNextId(next) } };
}

/** Lowers no counter of ids. A restore creates no marker of a lease, with which a former holder's guard could pass again. */
export async function sparingRecipes(goal: Goal, live: LiveNodes): Promise<Goal> {
  const restores = isRestore(goal);
  const spared = (path: string, target: Target): Target => {
    if (!live.has(path)) {
      if (!restores) return target;
      const lease = goal.targets.get(parentPath(path))?.node;
      const isMarker = target.node !== undefined && lease !== undefined && isLeaseMarker(path, lease.czxid);
      return isMarker ? { ...target, only: 'nothing' } : target;
    }
    const raised = withNextId(target, nextIdIn(live.get(path)!.data));
    if (raised === target) return target;
    const marks = [live.get(marksOf(path)), goal.targets.get(marksOf(path))?.node];
    return marks.some((node) => listsIds(node?.data)) ? raised : target;
  };
  let targets: Map<string, Target> | undefined;
  await inTurns(goal.targets, ([path, target]) => {
    const kept = spared(path, target);
    if (kept !== target) (targets ??= new Map(goal.targets)).set(path, kept);
  });
  return targets === undefined ? goal : { ...goal, targets };
}
