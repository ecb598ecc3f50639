// The ephemeral nodes that a session is about to lose. The work is bounded, because thousands may expire in one tick.

import type { SessionSummary } from '@corral/api';
import type { EngineView } from '@corral/core';
import type { SessionId } from '@corral/protocol';

export type LostNode = NonNullable<SessionSummary['lost']>[number];
type Tree = EngineView['tree'];

const keptMax = 8;
const examinedMax = 64;
const pathBytesMax = 256;
const siblingsMax = 256;

/** Some of the session's ephemeral nodes. Sequential ones come first, because locks and elections use them. */
export function lostNodes(tree: Tree, session: SessionId): LostNode[] {
  const sequential: LostNode[] = [];
  const others: LostNode[] = [];
  let examined = 0;
  for (const node of tree.ephemeralsOf(session)) {
    if (++examined > examinedMax || sequential.length === keptMax) break;
    if (tree.pathLength(node) > pathBytesMax) continue;
    const path = tree.path(node);
    if (/\d{9}$/.test(path)) sequential.push({ path, wasFirst: isOldestChild(tree, node) });
    else others.push({ path, wasFirst: null });
  }
  return [...sequential, ...others].slice(0, keptMax);
}

/** True if no sibling is older than the node. Null if it has too many siblings to compare. */
function isOldestChild(tree: Tree, node: number): boolean | null {
  const parent = tree.parent(node);
  if (tree.childCount(parent) > siblingsMax) return null;
  for (let other = tree.firstChild(parent); other >= 0; other = tree.nextSibling(other))
    if (tree.czxid(other) < tree.czxid(node)) return false;
  return true;
}
