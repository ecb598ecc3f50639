// Finds the highest sequence counter that each node of a goal has had since the goal's zxid. A restore must continue
// from there, or numbers that were issued in between would be issued again.

import { parentPath } from '@corral/protocol';
import type { Archive } from './archive.ts';
import { listsIds, marksOf, nextIdIn } from './recipe-nodes.ts';
import { replay } from './replay.ts';
import type { Gap } from './replay.ts';
import { familyScope, isWithin, nodesScope, subtreeScope } from './scope.ts';
import type { Scope } from './scope.ts';
import { countersOf } from './writer/counters.ts';
import type { Target } from './writer/goal.ts';
import { unreadable } from './writer/live-tree.ts';
import type { Plan } from './writer/plan.ts';
import { withNextId } from './writer/recipes.ts';

export function raiseCounter(targets: Map<string, Target>, path: string, sequence: number): void {
  const target = targets.get(path);
  // The counter is a signed 32-bit number that wraps around.
  if (target?.node !== undefined && sequence >>> 0 > target.node.sequence >>> 0)
    targets.set(path, { ...target, node: { ...target.node, sequence } });
}

export interface CounterSearch {
  /** The targets whose delete was seen, so that their last counter is known. */
  readonly deleted: ReadonlySet<string>;
  readonly gaps: readonly Gap[];
}

async function search(archive: Archive, targets: Map<string, Target>, after: number, scope: Scope) {
  const deleted = new Set<string>();
  const range = { after, upTo: archive.lastZxid };
  const gaps = await replay(archive, { ...scope, includes: () => true, omitsData: true, omitsAcls: true }, range, {
    changed({ op, path, before }, { tree }) {
      const parent = op === 'create' ? tree.find(parentPath(path)) : -1;
      if (parent >= 0) raiseCounter(targets, parentPath(path), tree.cversion(parent));
      if (before === undefined || !targets.has(path)) return;
      raiseCounter(targets, path, before.sequence);
      // A create with a `before` is a multi that has replaced the node.
      if (op === 'delete' || op === 'create') deleted.add(path);
    },
  });
  return { deleted, gaps };
}

/** Those of `paths` that are counters of `ids` get the highest value that they have had since. */
async function raiseIds(archive: Archive, targets: Map<string, Target>, after: number, paths: Iterable<string>) {
  const counters = [...paths].filter((path) => nextIdIn(targets.get(path)!.node?.data) !== undefined);
  if (counters.length === 0) return;
  const scope = { ...nodesScope(new Set(counters.flatMap((path) => [path, marksOf(path)]))), omitsAncestorData: true };
  const raised = new Map(counters.map((path) => [path, targets.get(path)!]));
  const issuers = new Set<string>();
  await replay(
    archive,
    scope,
    { after, upTo: archive.lastZxid },
    {
      changed({ path, after: node }) {
        if (raised.has(path)) raised.set(path, withNextId(raised.get(path)!, nextIdIn(node?.data)));
        if (path === marksOf(parentPath(path)) && listsIds(node?.data)) issuers.add(parentPath(path));
      },
    },
  );
  for (const [path, target] of raised) if (issuers.has(path)) targets.set(path, target);
}

/** A counter is exact only in a replay that includes all children of its node. */
export async function raiseCountersOf(
  archive: Archive,
  targets: Map<string, Target>,
  after: number,
  paths: readonly string[],
): Promise<void> {
  if (paths.length > 0) await search(archive, targets, after, familyScope(new Set(paths)));
}

/** Raises the counters of all targets. `subtree` is their top, if they are a whole subtree and its ancestors. */
export async function raiseCounters(
  archive: Archive,
  targets: Map<string, Target>,
  after: number,
  subtree?: string,
): Promise<CounterSearch> {
  const scope = subtree === undefined ? nodesScope(new Set(targets.keys())) : subtreeScope(subtree, Infinity);
  const found = await search(archive, targets, after, scope);
  for (const path of found.deleted) targets.set(path, { ...targets.get(path)!, wasReset: true });
  const inexact = [...found.deleted].filter((path) => subtree === undefined || !isWithin(path, subtree));
  await raiseCountersOf(archive, targets, after, inexact);
  // In a subtree, the plan finds the live counters of ids by itself.
  await raiseIds(archive, targets, after, subtree === undefined ? targets.keys() : found.deleted);
  return found;
}

/** Explains why a plan may restore a counter that is too low: the history lacks the end of its node's life. */
export async function counterDoubt(
  { deleted, gaps }: CounterSearch,
  { goal, live }: Plan,
): Promise<{ text: string; isSerious: boolean } | undefined> {
  const isReplaced = (path: string): boolean =>
    live.get(path) !== unreadable && live.get(path)?.czxid !== goal.targets.get(path)!.node!.czxid;
  // A node whose children are all named probably issues no numbers.
  const counters = await countersOf(goal);
  const unknown = [...counters].filter(([path]) => !deleted.has(path) && isReplaced(path));
  if (unknown.length === 0) return undefined;
  const needed = unknown.find(([, { hasOnlyNamed }]) => !hasOnlyNamed);
  const nodes = (needed ?? unknown[0])[0] + (unknown.length > 1 ? ` and ${unknown.length - 1} more` : '');
  const cause = gaps.length > 0 ? 'a gap in the history hides' : 'the history ends before';
  return {
    text: `${cause} the delete of ${nodes}, so sequence numbers that were issued until then may be issued again`,
    isSerious: gaps.length > 0 || needed !== undefined,
  };
}
