// Goals for the nodes that an interrupted run has left with a held ACL.

import { holdOf } from './acls.ts';
import { inTurns } from './goal.ts';
import type { Goal, Target } from './goal.ts';
import type { LiveNodes } from './live-tree.ts';

/** The source of a goal may itself be unfinished. Such a node is wanted with the ACL and counter that it was to get. */
export async function withoutHolds(goal: Goal): Promise<Goal> {
  let targets: Map<string, Target> | undefined;
  await inTurns(goal.targets, ([path, target]) => {
    const { node } = target;
    const hold = node && holdOf(node.acl);
    if (node === undefined || hold === undefined) return;
    const sequence = Math.max(node.sequence, hold.closedUntil ?? 0);
    targets ??= new Map(goal.targets);
    targets.set(path, { ...target, node: { ...node, acl: hold.acl, sequence } });
  });
  return targets === undefined ? goal : { ...goal, targets };
}

/** Finishes the held nodes that need no data from a source, and changes no other. */
export function unfinishedGoal(live: LiveNodes): Goal {
  const targets = new Map<string, Target>();
  for (const [path, node] of live)
    targets.set(path, { node, only: holdOf(node.acl)?.isUnfilled === false ? 'existence' : 'nothing' });
  return { at: 0, mode: 'move', targets };
}
