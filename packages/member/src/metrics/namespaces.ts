// The metrics per namespace, as one caller sees them. A namespace that it may not list counts as `other`, so sums stay.

import { overflowKey } from './registry.ts';
import type { Names } from './source.ts';

const hasNamespaces = (metric: string): boolean => metric.endsWith('_per_namespace');

/** The members of a set of metrics, by the key under which they are shown. */
export function byShownKey<M>(metric: string, members: Iterable<readonly [string, M]>, names: Names): Map<string, M[]> {
  const groups = new Map<string, M[]>();
  for (const [key, member] of members) {
    const shown = !hasNamespaces(metric) || names.seesNamespace(key) ? key : overflowKey;
    groups.set(shown, [...(groups.get(shown) ?? []), member]);
  }
  return groups;
}

export const sumOf = <M>(members: readonly M[], valueOf: (member: M) => number): number =>
  members.reduce((sum, member) => sum + valueOf(member), 0);
