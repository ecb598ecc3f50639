// The tree digest after all writes in flight. Each proposal carries the digest that applying it must produce, so that
// replicas can detect divergence. It is updated incrementally, once per changed node and transaction.

import { crc32, encodeText } from '@corral/protocol';
import type { DigestHalves, Zxid } from '@corral/protocol';
import { SnapshotNode } from '../../log/snapshot-node.ts';
import type { ReadView } from '../../tree/read-view.ts';
import { DigestSum, counterMax, digestOfNode, isDigested } from '../../tree/tree-digest.ts';

/** Identifies a write in flight. All nodes that it changes share this object. */
export interface Stamp {
  readonly zxid: Zxid;
  /** The time in the header of the write's transaction. */
  readonly time: number;
}

/** The 64-bit ephemeralOwner of a node. */
export interface StoredOwner {
  readonly high: number;
  readonly low: number;
}

/** The fields that go into the digest of a node with a pending change. Unchanged values are read from the tree. */
export interface DigestedNode {
  /** Index in the tree; -1 for a node that a write in flight creates. */
  readonly index: number;
  readonly exists: boolean;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  /** CRC-32 of path and data. */
  readonly content: number;
  /** The latest writes in flight that created this node, set its data, and changed its children. */
  readonly createdBy: Stamp | undefined;
  readonly writtenBy: Stamp | undefined;
  readonly childrenBy: Stamp | undefined;
  /** Owner of a node whose create is pending; undefined if it has none. */
  readonly storedOwner: StoredOwner | undefined;
}

/**
 * True if a pending cversion has wrapped. The tree's stays at `counterMax`, and such creates leave its pzxid alone.
 * A cversion that was loaded as a negative number counts on as usual.
 */
export const hasWrapped = (tree: ReadView, index: number, cversion: number): boolean =>
  cversion < 0 && (index < 0 || tree.cversion(index) >= 0);

export class PendingDigest {
  readonly #tree: ReadView;
  readonly #sum = new DigestSum();
  readonly #node = new SnapshotNode();
  #scratch = new Uint8Array(256);

  constructor(tree: ReadView) {
    this.#tree = tree;
    this.#sum.copyFrom(tree.digest.sum);
  }

  get halves(): DigestHalves {
    return this.#sum.halves;
  }

  /** Replaces the contribution `before` of a node to the digest, and returns the new one. */
  replace(path: string, before: number, node: DigestedNode): number {
    const after = node.exists && isDigested(path) ? this.#of(node) : 0;
    this.#sum.replace(before, after);
    return after;
  }

  #of(node: DigestedNode): number {
    const { index, createdBy, writtenBy, childrenBy, storedOwner } = node;
    const was = this.#node;
    if (index >= 0) this.#tree.copyStatTo(was, index);
    return digestOfNode(
      node.content,
      createdBy === undefined ? was.czxid : createdBy.zxid,
      writtenBy === undefined ? was.mzxid : writtenBy.zxid,
      childrenBy === undefined ? was.pzxid : childrenBy.zxid,
      createdBy === undefined ? was.ctime : createdBy.time,
      writtenBy === undefined ? was.mtime : writtenBy.time,
      node.version,
      hasWrapped(this.#tree, index, node.cversion) ? counterMax : node.cversion,
      node.aversion,
      createdBy === undefined ? was.ownerHigh : (storedOwner?.high ?? 0),
      createdBy === undefined ? was.ownerLow : (storedOwner?.low ?? 0),
    );
  }

  /** Subtracts a deleted node from the digest. */
  remove(index: number): void {
    this.#sum.replace(this.#tree.digest.of(index), 0);
  }

  /** CRC-32 of path and data, as the tree will have it. */
  contentOf(path: string, data: Uint8Array | null): number {
    const crc = this.#crcOf(path);
    return (data === null || data.length === 0 ? crc : this.#tree.digest.withData(crc, data)) | 0;
  }

  /** The root is hashed as the empty path. */
  #crcOf(path: string): number {
    const length = path === '/' ? 0 : path.length;
    if (this.#scratch.length < length) this.#scratch = new Uint8Array(2 * length);
    for (let i = 0; i < length; i++) {
      const unit = path.charCodeAt(i);
      if (unit >= 0x80) return crc32(encodeText(path));
      this.#scratch[i] = unit;
    }
    return crc32(this.#scratch, 0, length);
  }
}
