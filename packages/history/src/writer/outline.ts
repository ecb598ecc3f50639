// Counts the steps of a plan per child, so that a long plan shows every subtree that it changes.

import { commonAncestor } from '../scope.ts';
import { totalsOf } from './plan.ts';
import type { Plan, Step } from './plan.ts';

export interface Branch {
  /** If it stands for several children, `*` replaces the digits of their names. */
  readonly path: string;
  readonly children: number;
  readonly totals: Record<Step['op'], number>;
}

/** Beyond this many children, those whose names differ only in digits share a row. */
const separateMax = 10;

function groupsOf<T>(items: Iterable<T>, keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (groups.get(key)?.push(item) === undefined) groups.set(key, [item]);
  }
  return groups;
}

/** The common ancestor of the steps if it has any itself, and then its children, largest first. */
export function outlineOf({ steps }: Pick<Plan, 'steps'>): Branch[] {
  if (steps.length === 0) return [];
  const top = steps.reduce((common, { path }) => commonAncestor(common, path), steps[0].path);
  const children = groupsOf(steps, ({ path }) => {
    const end = path.indexOf('/', top.length + 1);
    return end < 0 ? path : path.slice(0, end);
  });
  const patternOf = (path: string): string => top + path.slice(top.length).replaceAll(/\d+/g, '*');
  const rows = groupsOf(children.keys(), (path) => (children.size > separateMax ? patternOf(path) : path));
  return [...rows]
    .map(([pattern, paths]) => ({ pattern, paths, steps: paths.flatMap((path) => children.get(path)!) }))
    .sort((a, b) => Number(b.pattern === top) - Number(a.pattern === top) || b.steps.length - a.steps.length)
    .map((row) => ({
      path: row.paths.length > 1 ? row.pattern : row.paths[0],
      children: row.paths.length,
      totals: totalsOf(row),
    }));
}
