// Selects the sequence counters that must come back. A counter counts all creates below a node, sequential or not.

import { parentPath } from '@corral/protocol';
import { inTurns, isRestore } from './goal.ts';
import type { Goal } from './goal.ts';

export interface Counter {
  /** The lowest number that the next sequential child may get. */
  readonly next: number;
  /** True if a copy creates no child with a lower number. It then has to be right only in the end. */
  readonly isOptional: boolean;
}

/** The sequence number at the end of a path; Infinity if there is none. */
export const numberOf = (path: string): number =>
  /^\d{10}$/.test(path.slice(-10)) ? Number(path.slice(-10)) : Infinity;

export const unreadableCounterText = (path: string, goal: Goal): string =>
  `the sequence counter of ${path} may be too low, and this identity may not read the node` +
  (isRestore(goal) ? '' : ' (--no-counters omits the counters)');

/** A suffix above the parent's counter was chosen by a client. */
export const isSequential = ({ targets }: Goal, path: string): boolean =>
  numberOf(path) < (targets.get(parentPath(path))?.node?.sequence ?? 0);

export function countChild(counts: Map<string, number>, child: string): void {
  const parent = parentPath(child);
  counts.set(parent, (counts.get(parent) ?? 0) + 1);
}

/** Leaves out the nodes whose children prove that they never issued a number. */
export async function countersOf(goal: Goal): Promise<Map<string, { next: number; hasOnlyNamed: boolean }>> {
  const { targets } = goal;
  const [named, numbered] = [new Map<string, number>(), new Map<string, number>()];
  await inTurns(targets, ([path, { node }]) => {
    if (path === '/' || node === undefined) return;
    countChild(isSequential(goal, path) ? numbered : named, path);
  });
  const counters = new Map<string, { next: number; hasOnlyNamed: boolean }>();
  await inTurns(targets, ([path, { node, only }]) => {
    if (node === undefined || only === 'data' || only === 'acl' || only === 'nothing') return;
    if (!numbered.has(path) && node.sequence <= (named.get(path) ?? 0)) return;
    counters.set(path, { next: node.sequence, hasOnlyNamed: named.has(path) && !numbered.has(path) });
  });
  return counters;
}
