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
const handoversMax = 4096;

export class LostNodes {
  /** By parent: when the end of a session last removed its first child. */
  readonly #handovers = new Map<string, { readonly at: number; readonly zxid: number }>();

  /**
   * Some of the ephemeral nodes of a session that ends at the time `at`, and whose client has been silent for `silentMs`.
   * Sequential ones come first, because locks and elections use them.
   */
  of(tree: Tree, session: SessionId, at: number, silentMs: number): LostNode[] {
    const sequential: LostNode[] = [];
    const others: LostNode[] = [];
    let examined = 0;
    for (const node of tree.ephemeralsOf(session)) {
      if (++examined > examinedMax || sequential.length === keptMax) break;
      if (tree.pathLength(node) > pathBytesMax) continue;
      const path = tree.path(node);
      if (/\d{9}$/.test(path))
        sequential.push({ path, wasFirst: isOldestChild(tree, node) && this.#handOver(tree, node, at, silentMs) });
      else others.push({ path, wasFirst: null });
    }
    return [...sequential, ...others].slice(0, keptMax);
  }

  /** False for a waiter that became first after its client had gone, as when it expires together with the holder. */
  #handOver(tree: Tree, node: number, at: number, silentMs: number): boolean {
    const parent = tree.path(tree.parent(node));
    const last = this.#handovers.get(parent);
    this.#handovers.delete(parent);
    this.#handovers.set(parent, { at, zxid: tree.lastZxid });
    if (this.#handovers.size > handoversMax) this.#handovers.delete(this.#handovers.keys().next().value!);
    return last === undefined || tree.czxid(node) > last.zxid || at - last.at >= silentMs;
  }
}

/** True if no sibling is older than the node. Null if it has too many siblings to compare. */
function isOldestChild(tree: Tree, node: number): boolean | null {
  const parent = tree.parent(node);
  if (tree.childCount(parent) > siblingsMax) return null;
  for (let other = tree.firstChild(parent); other >= 0; other = tree.nextSibling(other))
    if (tree.czxid(other) < tree.czxid(node)) return false;
  return true;
}
