// Corral up to 0.3.0 wrote whole ids into a snapshot's ACL table, but only their low 32 bits into its nodes. The table
// comes first, so a node's whole id can be looked up.

import { openAclId } from './snapshot-node.ts';

/**
 * Maps truncated ids to the whole ones in `table`. An id that has a meaning of its own keeps it, and one that fits two
 * entries gets neither. Apache's nodes are never affected: an id that its table lacks is above all that it has.
 */
export function wholeAclIds(table: readonly number[]): Map<number, number> {
  const whole = new Map<number, number>();
  const taken = [openAclId];
  for (const id of table) {
    const low = id | 0;
    if (low === id || whole.has(low)) taken.push(low);
    else whole.set(low, id);
  }
  for (const id of taken) whole.delete(id);
  return whole;
}
