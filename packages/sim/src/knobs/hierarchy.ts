// Groups and weights as ZooKeeper's manual describes them, independent of the core's quorum code.

import type { EnsembleConfig } from '@corral/protocol';
import type { Features } from './features.ts';

export type Hierarchy = Pick<EnsembleConfig, 'groups' | 'weights'>;

export function hierarchyOf(voters: readonly number[], knobs: Pick<Features, 'groups' | 'weights'>): Hierarchy {
  if (knobs.groups === 0) return {};
  const groups = new Map<number, number[]>();
  for (const [at, sid] of voters.entries()) {
    const group = 1 + (at % knobs.groups);
    groups.set(group, [...(groups.get(group) ?? []), sid]);
  }
  const digit = (sid: number): number => Math.floor(knobs.weights / 10 ** (sid - 1)) % 10;
  const isWeighted = voters.some((sid) => digit(sid) > 0);
  return { groups, weights: new Map(voters.map((sid) => [sid, isWeighted ? digit(sid) : 1])) };
}

/** A hierarchical quorum: over half the weight in over half the groups. Groups of weight 0 do not count. */
export function winsGroups({ groups, weights }: Hierarchy, agrees: (sid: number) => boolean): boolean {
  const weigh = (sids: readonly number[]): number => sids.reduce((sum, sid) => sum + (weights?.get(sid) ?? 1), 0);
  const counting = [...(groups?.values() ?? [])].filter((group) => weigh(group) > 0);
  const won = counting.filter((group) => 2 * weigh(group.filter(agrees)) > weigh(group));
  return 2 * won.length > counting.length;
}
