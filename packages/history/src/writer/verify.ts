// Compares the live tree with the goal after the last write. A difference is a failure, unless the node's czxid or
// version shows that another client has made it since.

import { systemPaths } from '@corral/protocol';
import { HistoryError } from '../archive.ts';
import type { NodeState, Revision } from '../nodes.ts';
import { ancestorsOf, isWithin } from '../scope.ts';
import { hasAuthEntry, holdOf } from './acls.ts';
import { countersOf, numberOf } from './counters.ts';
import { inTurns, listText } from './goal.ts';
import type { Goal } from './goal.ts';
import type { Ledger } from './ledger.ts';
import { unreadable, walkLive } from './live-tree.ts';
import type { LiveTree, NodeStat } from './live-tree.ts';
import { opsFor } from './plan.ts';
import type { Plan } from './plan.ts';

export type Change = Pick<Revision, 'op' | 'path'>;

const differences = {
  create: 'is missing',
  delete: 'still exists',
  setData: 'has other data',
  setAcl: 'has another ACL',
} as const;

/** The write of another client that explains why a node needs `op`. */
function causeOf(op: Change['op'], known: NodeStat | undefined, now: NodeState | undefined): Change['op'] | undefined {
  if (now === undefined) return known && 'delete';
  if (now.czxid !== known?.czxid) return 'create';
  const field = op === 'setAcl' ? 'aversion' : 'version';
  return op !== 'delete' && now[field] !== known[field] ? op : undefined;
}

/** Applications consume leaves and sequential nodes, and servers delete containers, but not a whole written subtree. */
function isTopLost({ top, targets }: Goal, live: ReadonlySet<string>): boolean {
  if (top === undefined || live.has(top) || numberOf(top) !== Infinity) return false;
  const hasChildren = [...targets].some(
    ([path, { node }]) => node !== undefined && path !== top && isWithin(path, top),
  );
  return hasChildren && targets.get(top)?.node?.kind === 'persistent';
}

/** Returns the changes of other clients. Throws HistoryError for any other difference. */
export async function verify(
  tree: LiveTree,
  plan: Plan,
  ledger: Ledger,
  skippedCounters: ReadonlySet<string>,
): Promise<Change[]> {
  const { goal } = plan;
  const [live, counters] = [new Set<string>(), await countersOf(goal)];
  const [skipped, collisions] = [new Set(plan.skipped.map(({ path }) => path)), new Set(plan.collisions)];
  const changes: Change[] = [];
  const failures: string[] = [];
  const compare = (path: string, now: NodeState | undefined): void => {
    const target = goal.targets.get(path) ?? { node: undefined };
    if (now === unreadable || (now ?? target.node)?.kind === 'ephemeral' || skipped.has(path)) return;
    if (collisions.size > 0 && [...ancestorsOf(path), path].some((one) => collisions.has(one))) return;
    // Servers rewrite their quota statistics without a new version.
    if (now !== undefined && isWithin(tree.fullPath(path), systemPaths.zookeeper)) return;
    for (const op of opsFor(target, now)) {
      if (op === 'setAcl' && hasAuthEntry(target.node!.acl)) continue;
      const cause = causeOf(op, ledger.get(path), now);
      if (cause === undefined) failures.push(`${path} ${differences[op]}`);
      else if (changes.at(-1)?.path !== path) changes.push({ op: cause, path });
    }
    if (now === undefined) return;
    if (ledger.held.has(path) && holdOf(now.acl) !== undefined) failures.push(`${path} has a temporary ACL`);
    const next = skippedCounters.has(path) ? 0 : (counters.get(path)?.next ?? 0);
    if (now.sequence < next) failures.push(`the sequence counter of ${path} is ${now.sequence}, below ${next}`);
  };
  const visit = (path: string, node: NodeState): void => {
    live.add(path);
    compare(path, node);
  };
  await walkLive(tree, goal, visit, true);
  await inTurns(goal.targets.keys(), (path) => (live.has(path) ? undefined : compare(path, undefined)));
  if (isTopLost(goal, live)) failures.push(`${goal.top} has been deleted again`);
  if (failures.length > 0) throw new HistoryError('conflict', `the final comparison failed: ${listText(failures)}`);
  return changes;
}
