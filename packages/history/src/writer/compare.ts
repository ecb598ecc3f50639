// Compares one live node with its target: what differs, and whether the difference may be overwritten.

import { formatZxid } from '@corral/protocol';
import type { NodeState, Revision } from '../nodes.ts';
import { holdOf, isSameAcl } from './acls.ts';
import type { Target } from './goal.ts';
import { unreadable } from './live-tree.ts';

/** True if an interrupted run has created the node, but not written its data. */
export const isUnfilled = (live: NodeState): boolean => live.version === 0 && holdOf(live.acl)?.isUnfilled === true;

export const isSameData = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : Buffer.compare(a, b) === 0;

/** The operations that turn a live node into its target. */
export function opsFor({ node, only }: Target, live: NodeState | undefined): Revision['op'][] {
  if (only === 'nothing') return [];
  if (live === undefined) return node === undefined ? [] : ['create'];
  if (node === undefined) return ['delete'];

  const ops: Revision['op'][] = [];
  const wantsData = only !== 'acl' && only !== 'existence';
  const hasOtherData = live === unreadable || !isSameData(node.data, live.data);
  if (hasOtherData && (wantsData || isUnfilled(live))) ops.push('setData');
  const wantsAcl = only === undefined || only === 'acl';
  if (wantsAcl && !isSameAcl(node.acl, live.acl)) ops.push('setAcl');
  return ops;
}

/** True if the target was made for a node that existed, so that its absence is another client's change. */
export const expectsNode = ({ expected }: Target): boolean => expected !== undefined && expected !== null;

/** Describes another client's change that a write to this live node would overwrite; undefined if there is none. */
export function laterChange(target: Target | undefined, live: NodeState, unchangedSince: number): string | undefined {
  const changed = `was changed by ${formatZxid(live.mzxid)}`;
  const createdAgain = `was created again by ${formatZxid(live.czxid)}`;

  // The goal expects no particular state, so only the time of the last change counts.
  if (target?.expected === undefined) return live.mzxid > unchangedSince ? changed : undefined;

  // The goal expects that there is no node.
  const { expected, only } = target;
  if (expected === null) return createdAgain;

  // The goal expects this very node, unchanged in the parts that it writes.
  if (live.czxid !== expected.czxid) return createdAgain;
  if (only !== 'data' && live.aversion !== expected.aversion) return 'has a newer ACL';
  if (only === 'acl') return undefined;
  if (live.mzxid !== expected.mzxid) return changed;
  if (live.mtime !== expected.mtime) return 'has another timestamp, so the history is from another ensemble';
  return undefined;
}
