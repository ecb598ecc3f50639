// The wait-for graph of the locks. Sessions and locks are vertices, and each holder or waiter is an edge.

import type { Recipe } from './recognize.ts';

/** A session waits for a lock, or holds it. An edge on a cycle is part of a deadlock. */
export interface Edge {
  readonly session: string;
  readonly lock: string;
  readonly waits: boolean;
  readonly inCycle: boolean;
}

/**
 * The edges of all locks that have waiters, those on cycles first. A session that waits for a lock it holds is left out:
 * that is two tasks of one process taking turns. Semaphores are left out because any of their holders can end the wait.
 */
export function waitFor(recipes: readonly Recipe[]): Edge[] {
  const edges = recipes.flatMap(({ kind, path: lock, parties }) => {
    if (kind !== 'lock' && kind !== 'rwLock') return [];
    const waiting = new Map<string, boolean>();
    for (const { stat, state } of parties)
      if (stat?.ephemeralOwner && !waiting.has(stat.ephemeralOwner))
        waiting.set(stat.ephemeralOwner, state === 'waits');
    return [...waiting.values()].includes(true)
      ? [...waiting].map(([session, waits]) => ({ session, lock, waits }))
      : [];
  });
  const component = components(edges.map(({ session, lock, waits }) => (waits ? [session, lock] : [lock, session])));
  return edges
    .map((edge) => ({ ...edge, inCycle: component.get(edge.session) === component.get(edge.lock) }))
    .sort((a, b) => Number(b.inCycle) - Number(a.inCycle));
}

type Arrow = readonly [from: string, to: string];

/** The strongly connected component of each vertex, by Kosaraju's two walks. */
function components(arrows: readonly Arrow[]): Map<string, string> {
  const finished: string[] = [];
  walk(arrows, arrows.flat(), (vertex) => finished.push(vertex));
  const component = new Map<string, string>();
  const backwards = arrows.map(([from, to]): Arrow => [to, from]);
  walk(backwards, finished.reverse(), (vertex, root) => component.set(vertex, root));
  return component;
}

/** Post-order depth-first search from each root. Iterative, because chains can be long. */
function walk(
  arrows: readonly Arrow[],
  roots: readonly string[],
  onDone: (vertex: string, root: string) => void,
): void {
  const next = new Map(arrows.flat().map((vertex) => [vertex, [] as string[]]));
  for (const [from, to] of arrows) next.get(from)!.push(to);
  const seen = new Set<string>();
  for (const root of roots) {
    const way = seen.has(root) ? [] : [root];
    while (way.length > 0) {
      seen.add(way.at(-1)!);
      const following = next.get(way.at(-1)!)!.pop();
      if (following === undefined) onDone(way.pop()!, root);
      else if (!seen.has(following)) way.push(following);
    }
  }
}
