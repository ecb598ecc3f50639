// Direct tree access on behalf of one caller. All API reads that bypass the pipeline use it, so that ACLs and access
// rules apply in the same way.

import { ProblemError } from '@corral/api';
import type { NodeAcl, Stat } from '@corral/api';
import type { EngineView, Identity } from '@corral/core';
import type { Pace, Steps } from '@corral/member';
import { JuteReader, JuteWriter, perms, records } from '@corral/protocol';
import type { Call } from '../context/call.ts';
import { aclEntryJson, statJson } from '../common/values.ts';
import { Column } from './column.ts';

export type Tree = EngineView['tree'];

/** Called for each node of a walk. Returns its cost in work units, or `stop` to end the walk before this node. */
export type Visitor = (node: number, branch: number, mayRead: boolean) => number | 'stop';

/** Sentinels for a node's branch (see `walk`). Index 0 is safe to use: the tree root is never stored as a branch. */
const unknown = 0;
const unreachable = -1;

export class TreeReader {
  readonly tree: Tree;
  readonly isMasked: Call['isMasked'];
  readonly #view: EngineView;
  readonly #identities: readonly Identity[];
  readonly #scratch = new JuteWriter(records.statBytes);

  constructor({ host, caller, isMasked }: Pick<Call, 'host' | 'caller' | 'isMasked'>) {
    this.#view = host.engine.inspect();
    this.tree = this.#view.tree;
    this.#identities = caller.identities;
    this.isMasked = isMasked;
  }

  /** Checks the node's ACL and the access rules. READ covers its data, its Stat and the names of its children. */
  mayRead(node: number, mask: number = perms.read): boolean {
    const { tree, access, permissions } = this.#view;
    if (access.guardsReads && !access.mayRead(this.#identities, tree.path(node), mask)) return false;
    return tree.isOpen(node) || permissions.allows(tree.acl(node), mask, this.#identities);
  }

  /** The cost of examining a node and its path, in the work units that decide when a scan yields. */
  costOf(node: number): number {
    return 20 + (this.tree.pathLength(node) >> 4) + (this.tree.isOpen(node) ? 0 : this.tree.acl(node).length);
  }

  /** Finds a node's tree index. Throws ProblemError if it is missing or grants no permission in `mask`. */
  open(path: string, mask: number = perms.read): number {
    const node = this.tree.find(path);
    // Check the access rules before existence, so that the error does not reveal whether a forbidden node exists.
    if (!this.#view.access.mayRead(this.#identities, path, mask) || (node >= 0 && !this.mayRead(node, mask)))
      throw new ProblemError('NoAuth', undefined, { path });
    if (node < 0) throw new ProblemError('NoNode', undefined, { path });
    return node;
  }

  stat(node: number): Stat {
    this.#scratch.clear();
    this.tree.writeStat(node, this.#scratch);
    return statJson(records.statRecord.read(new JuteReader(this.#scratch.view())));
  }

  /** Reads a node's ACL like getACL, in time slices, which is safe as ACLs are immutable. Throws ProblemError. */
  *acl(path: string, pace: Pace): Steps<NodeAcl> {
    const { permissions } = this.#view;
    const node = this.open(path, perms.read | perms.admin);
    const [stored, stat] = [this.tree.acl(node), this.stat(node)];
    const seesHashes = permissions.allows(stored, perms.admin, this.#identities);
    const acl: NodeAcl['acl'] = [];
    for (const entry of stored) {
      acl.push(aclEntryJson(seesHashes ? entry : permissions.redact([entry], [])[0]));
      if (pace.isDue(10)) yield;
    }
    return { path, acl, stat };
  }

  /** The node's data in a reused buffer, valid until the next call of `data` or `stat`. */
  data(node: number): Buffer {
    this.#scratch.clear();
    this.tree.writeData(node, this.#scratch);
    const { bytes, length } = this.#scratch;
    return Buffer.from(bytes.buffer, bytes.byteOffset + 4, length - 4);
  }

  /**
   * Visits the nodes whose names the caller could find from `root` down, in the order of their indexes and starting at
   * `from`. `branch` is the child of the root that leads to the node, or the root itself. Returns the index at which
   * the visitor stopped, or undefined.
   *
   * Index order is used because a deletion cannot invalidate the position. Nodes that are created during the
   * walk are left out, because their indexes may be those of nodes that it has marked.
   */
  *walk(root: number, from: number, pace: Pace, visit: Visitor): Steps<number | undefined> {
    const { tree } = this;
    const { lastZxid, indexEnd } = tree;
    const isThere = (node: number): boolean => tree.isLive(node) && tree.czxid(node) <= lastZxid;
    /** Caches, per parent node, the child of `root` that leads to it, or `unreachable`. */
    const marks = new Column();
    const listsRoot = this.mayRead(root);
    const branchOf = (node: number): number => {
      const parent = tree.parent(node);
      if (node === root || (parent === root && listsRoot)) return node;
      return parent < 0 || parent === root ? unreachable : marks.get(parent);
    };
    const unmarked: number[] = [];
    for (let node = from; node < indexEnd; node++) {
      if (pace.isDue(2)) yield;
      if (!isThere(node)) continue;
      for (let at = node; at !== root && branchOf(at) === unknown; at = tree.parent(at)) unmarked.push(tree.parent(at));
      while (unmarked.length > 0 && isThere(node)) {
        const above = unmarked.pop()!;
        const branch = branchOf(above);
        marks.set(above, branch !== unreachable && this.mayRead(above) ? branch : unreachable);
        if (pace.isDue(this.costOf(above))) yield;
      }
      if (unmarked.length > 0) unmarked.length = 0;
      if (!isThere(node) || branchOf(node) === unreachable) continue;
      const units = visit(node, branchOf(node), this.mayRead(node));
      if (units === 'stop') return node;
      if (pace.isDue(units + this.costOf(node))) yield;
    }
    return undefined;
  }
}
