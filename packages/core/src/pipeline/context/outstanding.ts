// The tree as it will be after all writes in flight (ZooKeeper's outstandingChanges). New writes are validated against
// this view. It stores only paths with a pending change, and reads the rest from the tree.

import type { Acl, DigestHalves, Zxid } from '@corral/protocol';
import { parentPath } from '@corral/protocol';
import { ChurnMap } from '../../base/churn-map.ts';
import { invariant } from '../../base/invariant.ts';
import type { ReadView } from '../../tree/read-view.ts';
import { PendingDigest, hasWrapped } from './pending-digest.ts';
import type { DigestedNode, Stamp, StoredOwner } from './pending-digest.ts';
import { PendingSize, sizeOfNode } from './pending-size.ts';

/** A node's state after the writes in flight. Each write changes its own copy, so a failed multi can be undone. */
export interface PendingNode extends DigestedNode {
  /** The last write in flight that changed this node, if any. */
  stamp: Stamp | undefined;
  exists: boolean;
  version: number;
  /** Number of children ever created, which is the next sequence number. */
  cversion: number;
  aversion: number;
  children: number;
  dataLength: number;
  /** The owning session if the node is ephemeral, else 0. */
  readonly owner: bigint;
  acl: readonly Acl[];
  content: number;
  writtenBy: Stamp | undefined;
  childrenBy: Stamp | undefined;
  /** Contribution of the node to the digest of the tree; set when its write is complete. */
  contributes: number;
}

/** The content of a new node. */
export interface NewNode {
  readonly data: Uint8Array | null;
  /** The owning session if the node is ephemeral, else 0. */
  readonly owner: bigint;
  readonly acl: readonly Acl[];
  /** The stored ephemeralOwner, which encodes a session, a container or a TTL. */
  readonly storedOwner: StoredOwner | undefined;
}

/** The ephemeral nodes that a closeSession deletes. */
export interface EndOfSession {
  readonly count: number;
  /** Paths of the session's deleted ephemeral nodes; null if the list would exceed its size limit. */
  readonly paths: readonly string[] | null;
}

/** Longest undo list that is reused. A longer one would keep the nodes of a large multi in memory. */
const reusedMax = 64;

export class Outstanding {
  readonly treeSize: PendingSize;
  readonly #tree: ReadView;
  readonly #changed = new ChurnMap<string, PendingNode>();
  /** Sessions with a closeSession in flight. Their nodes count as deleted, even without an entry in `#changed`. */
  readonly #ending = new Set<bigint>();
  // Undo log of the current request: each changed path once. `#before` and `#contributed` are parallel arrays, which
  // are reused and valid only up to `#paths.length`.
  #paths: string[] = [];
  #before: (PendingNode | undefined)[] = [];
  /** Digest contribution of each path before the current request. */
  #contributed: number[] = [];
  #stamp: Stamp = { zxid: 0 as Zxid, time: 0 };
  /** Tree digest after all writes in flight; undefined if digests are off or were found wrong. */
  #digest: PendingDigest | undefined;

  constructor(tree: ReadView, keepsDigest = false) {
    this.#tree = tree;
    this.treeSize = new PendingSize(tree);
    this.#digest = keepsDigest ? new PendingDigest(tree) : undefined;
  }

  get size(): number {
    return this.#changed.size;
  }

  /** The paths that writes in flight create, change or delete. */
  changedPaths(): Iterable<string> {
    return this.#changed.keys();
  }

  /** Stops sending tree digests with proposals until this server stops leading. */
  distrustDigest(): void {
    this.#digest = undefined;
  }

  /** Starts a request: its changes will belong to this zxid and have this time. */
  begin(zxid: Zxid, time: number): void {
    this.#stamp = { zxid, time };
    this.treeSize.reset();
    this.#paths = [];
    if (this.#before.length <= reusedMax) return;
    this.#before = [];
    this.#contributed = [];
  }

  /** Undoes all changes since `begin`. */
  rollBack(): void {
    for (let i = 0; i < this.#paths.length; i++) {
      const path = this.#paths[i];
      const before = this.#before[i];
      if (before === undefined) this.#changed.delete(path);
      else this.#changed.set(path, before);
    }
    this.#paths = [];
    this.treeSize.reset();
  }

  /** Makes the changes of the current request final, and returns their paths. */
  complete(): readonly string[] {
    const digest = this.#digest;
    if (digest === undefined) return this.#paths;
    for (let i = 0; i < this.#paths.length; i++) {
      const path = this.#paths[i];
      const node = this.#changed.get(path)!;
      node.contributes = digest.replace(path, this.#contributed[i], node);
    }
    return this.#paths;
  }

  /** Tree digest after all completed requests. */
  get digest(): DigestHalves | undefined {
    return this.#digest?.halves;
  }

  get(path: string): PendingNode | undefined {
    const changed = this.#changed.get(path);
    if (changed !== undefined) return changed.exists ? changed : undefined;
    const node = this.#find(path);
    return node < 0 ? undefined : this.#view(node);
  }

  /** True if the current request has created the node. */
  isNew(node: PendingNode): boolean {
    return node.createdBy === this.#stamp;
  }

  /** Index of a node in the applied tree; -1 if it is missing or its session is closing. */
  #find(path: string): number {
    const node = this.#tree.find(path);
    return node >= 0 && this.#ending.size > 0 && this.#ending.has(this.#tree.owner(node)) ? -1 : node;
  }

  add(path: string, { data, owner, acl, storedOwner }: NewNode): void {
    const now = this.#stamp;
    this.treeSize.add(sizeOfNode(path, data?.length ?? 0));
    this.treeSize.refer(acl, 1);
    this.#put(path, {
      stamp: now,
      index: -1,
      exists: true,
      version: 0,
      cversion: 0,
      aversion: 0,
      children: 0,
      dataLength: data?.length ?? 0,
      owner,
      acl,
      content: this.#digest?.contentOf(path, data) ?? 0,
      createdBy: now,
      writtenBy: now,
      childrenBy: now,
      storedOwner,
      contributes: 0,
    });
  }

  remove(path: string, node: PendingNode): void {
    this.treeSize.add(-sizeOfNode(path, node.dataLength));
    this.treeSize.refer(node.acl, -1);
    const changed = this.#change(path, node);
    changed.exists = false;
    changed.children = 0;
  }

  /** Records the creation or deletion of a child. `creates` is the parent's new stored cversion. */
  setChildren(path: string, node: PendingNode, children: number, creates: number): void {
    invariant(children >= 0, 'a child count is never negative');
    const movesPzxid = creates === node.cversion || !hasWrapped(this.#tree, node.index, creates);
    const changed = this.#change(path, node);
    changed.children = children;
    changed.cversion = creates;
    if (movesPzxid) changed.childrenBy = this.#stamp;
  }

  setData(path: string, node: PendingNode, version: number, data: Uint8Array | null): void {
    this.treeSize.add((data?.length ?? 0) - node.dataLength);
    const changed = this.#change(path, node);
    changed.version = version;
    changed.dataLength = data?.length ?? 0;
    changed.content = this.#digest?.contentOf(path, data) ?? 0;
    changed.writtenBy = this.#stamp;
  }

  setAcl(path: string, node: PendingNode, aversion: number, acl: readonly Acl[]): void {
    this.treeSize.refer(acl, 1);
    this.treeSize.refer(node.acl, -1);
    const changed = this.#change(path, node);
    changed.aversion = aversion;
    changed.acl = acl;
  }

  /** Copy on write: returns a version of the node that the current request may mutate. */
  #change(path: string, node: PendingNode): PendingNode {
    if (node.stamp === this.#stamp) return node;
    // A node just read from the tree is not shared, and needs no copy.
    const own = node.stamp === undefined ? node : copyOf(node);
    own.stamp = this.#stamp;
    this.#put(path, own);
    return own;
  }

  #put(path: string, node: PendingNode): void {
    const before = this.#changed.get(path);
    this.#changed.set(path, node);
    if (before?.stamp === this.#stamp) return;
    const at = this.#paths.length;
    // Start with an array literal to save memory: in V8, the first `push` allocates 17 slots.
    if (at === 0) this.#paths = [path];
    else this.#paths.push(path);
    this.#before[at] = before;
    this.#contributed[at] = before?.contributes ?? (node.index < 0 ? 0 : this.#tree.digest.of(node.index));
  }

  /** Drops the pending changes of an applied write, unless a later write has replaced them. */
  applied(zxid: Zxid, touched: readonly string[]): void {
    for (const path of touched) if (this.#changed.get(path)?.stamp?.zxid === zxid) this.#changed.delete(path);
  }

  /**
   * Ends a session, and deletes everything that it will own once all writes in flight are applied. Cannot be rolled
   * back. There may be a hundred thousand nodes: each parent changes once, and paths are built only when their list is
   * short enough to be sent.
   */
  endSession(session: bigint, listBytesMax: number): EndOfSession {
    const tree = this.#tree;
    if (this.#changed.size === 0 && tree.ephemeralsOf(session).size === 0)
      return { count: 0, paths: listBytesMax < 0 ? null : [] };
    const inFlight = [...this.#changed].filter(([, node]) => node.exists && node.owner === session);
    const staying = new Set([...this.#changed.keys()].map((path) => tree.find(path)));
    const going = [...tree.ephemeralsOf(session)].filter((node) => !staying.has(node));
    const leaving = new Map<number, number>();
    let listBytes = 0;
    for (const node of going) {
      listBytes += tree.pathLength(node);
      this.#digest?.remove(node);
      const parent = tree.parent(node);
      leaving.set(parent, (leaving.get(parent) ?? 0) + 1);
    }
    this.treeSize.removeAll(going);
    this.#ending.add(session);
    for (const [node, count] of leaving) this.#leave(tree.path(node), count);
    for (const [path, node] of inFlight) {
      this.remove(path, node);
      this.#leave(parentPath(path), 1);
    }
    const count = going.length + inFlight.length;
    if (listBytes > listBytesMax) return { count, paths: null };
    return { count, paths: [...going.map((node) => tree.path(node)), ...inFlight.map(([path]) => path)] };
  }

  #leave(path: string, count: number): void {
    const parent = this.get(path)!;
    this.setChildren(path, parent, parent.children - count, parent.cversion);
  }

  /** Called once the closeSession is applied. */
  sessionEnded(session: bigint): void {
    this.#ending.delete(session);
  }

  /** Reads a node without pending changes from the tree. */
  #view(index: number): PendingNode {
    const tree = this.#tree;
    return {
      stamp: undefined,
      index,
      exists: true,
      version: tree.version(index),
      cversion: tree.cversion(index),
      aversion: tree.aversion(index),
      children: tree.childCount(index),
      dataLength: Math.max(0, tree.dataLength(index)),
      owner: tree.owner(index),
      acl: tree.acl(index),
      content: tree.digest.content(index),
      createdBy: undefined,
      writtenBy: undefined,
      childrenBy: undefined,
      storedOwner: undefined,
      contributes: 0,
    };
  }
}

/** Copies a node field by field, because an object spread would take a tenth of the time of a whole write. */
const copyOf = (node: PendingNode): PendingNode => ({
  stamp: node.stamp,
  index: node.index,
  exists: node.exists,
  version: node.version,
  cversion: node.cversion,
  aversion: node.aversion,
  children: node.children,
  dataLength: node.dataLength,
  owner: node.owner,
  acl: node.acl,
  content: node.content,
  createdBy: node.createdBy,
  writtenBy: node.writtenBy,
  childrenBy: node.childrenBy,
  storedOwner: node.storedOwner,
  contributes: node.contributes,
});
