// Follows the nodes that the chosen ranges deleted: their state when deleted, and what has happened to their paths since.

import { isDeepStrictEqual } from 'node:util';
import { aclBytes } from '@corral/core/storage';
import { parentPath } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { NodeState, Revision, TxnInfo } from '../nodes.ts';
import { ancestorsOf, isWithin } from '../scope.ts';
import type { Deletes, Ranges } from './ranges.ts';
import { isNumbered } from './runs.ts';

interface Lost {
  readonly node: NodeState;
  readonly txn: TxnInfo;
  readonly isReadable: boolean;
  /** The creator of the node that has this path now. */
  successor: 'nobody' | 'restore' | 'client';
  /** The successor was created with this counter, as by an import, so it has issued no lower number. */
  copiedCounter?: number;
}

const noData = new Uint8Array(0);

/** Clients differ in whether a parent that they create has empty data or none. */
export const isAlike = (a: NodeState, b: NodeState): boolean =>
  isDeepStrictEqual(a.acl, b.acl) && Buffer.compare(a.data ?? noData, b.data ?? noData) === 0;

/** The ACL and the value may follow the create, so an unchanged node of a restore can be an unfinished one. */
const isUntouched = ({ version, aversion }: NodeState): boolean => version === 0 && aversion === 0;

export class LostNodes {
  readonly #top: string;
  readonly #ranges: Ranges;
  readonly #prefer: 'older' | 'newer';
  readonly #ancestors = new Set<string>();
  readonly #acls = new WeakSet<readonly Acl[]>();
  readonly lost = new Map<string, Lost>();
  /** The ancestors of lost nodes that others deleted, as the server does with an empty container. */
  readonly parents = new Map<string, Lost>();
  /** The highest sequence counter of all deleted nodes that had a path. */
  readonly counters = new Map<string, number>();
  /** The paths that a client recreated and that were deleted again, so that they have two states to return to. */
  readonly doubles = new Set<string>();
  areDoublesReadable = true;
  /** Lost sequential nodes whose number a recreated parent has issued again. */
  readonly reissued = new Set<string>();
  /** The reverted deletes of each range and session. */
  readonly deleters = new Map<string, Deletes & { readonly nodes: number; readonly paths: Set<string> }>();
  bytes = 0;
  /** The ACLs of these nodes, which the replayed tree frees with their last node. */
  aclBytes = 0;

  constructor(top: string, ranges: Ranges, prefer: 'older' | 'newer' = 'older') {
    this.#top = top;
    this.#ranges = ranges;
    this.#prefer = prefer;
  }

  add({ txn, op, path, before, after }: Revision, isReadable: boolean): void {
    // One multi has deleted the node and created it again.
    if (op === 'create' && before !== undefined)
      this.add({ txn, op: 'delete', path, before, after: undefined }, isReadable);
    const earlier = this.lost.get(path);
    if (op === 'create' && earlier !== undefined) {
      earlier.successor = txn.cause === 'restore' || this.#isCopy(path, earlier.node, after!) ? 'restore' : 'client';
      // A producer may create a parent and its first item in one multi.
      earlier.copiedCounter = after!.sequence > 1 ? after!.sequence : 0;
      const parent = this.lost.get(parentPath(path)) ?? this.parents.get(parentPath(path));
      if (earlier.successor === 'client' && earlier.node.kind !== 'ephemeral' && isNumbered(path) && parent)
        this.reissued.add(path);
    }
    if (op !== 'delete') return;
    const deleted: Lost = { node: before!, txn, isReadable, successor: 'nobody' };
    const isChosen = isWithin(path, this.#top) && this.#countIfChosen(txn, path);
    if (
      (earlier || isChosen || this.#ancestors.has(path)) &&
      before!.sequence >>> 0 > (this.counters.get(path) ?? 0) >>> 0
    )
      this.counters.set(path, before!.sequence);
    if (earlier !== undefined && this.#outlasts(path, earlier, deleted, isChosen)) earlier.successor = 'nobody';
    else if (isChosen) {
      this.#keep(this.lost, path, deleted);
      if (!this.#ancestors.has(parentPath(path)))
        for (const ancestor of ancestorsOf(path)) this.#ancestors.add(ancestor);
    } else {
      this.lost.delete(path);
      if (this.#ancestors.has(path) && !this.parents.has(path)) this.#keep(this.parents, path, deleted);
    }
  }

  /**
   * True if a created sequential node is the lost one, brought back. A restore marks its transactions (`causeOf`), but
   * an import does not, and a value near the size limit leaves no room for the mark. Then the data must tell.
   */
  #isCopy(path: string, lost: NodeState, created: NodeState): boolean {
    if (!isNumbered(path)) return false;

    // A parent never gives out a number twice. But one that was deleted and created again counts anew, from 0 or from a
    // copied counter. From there on, a client's new item can have the lost name, and by chance the same data too.
    const parent = parentPath(path);
    if (this.parents.has(parent)) return false;
    const { successor, copiedCounter = 0 } = this.lost.get(parent) ?? {};
    if (successor === 'client' && Number(path.slice(-10)) >= copiedCounter) return false;

    return isDeepStrictEqual(lost.data, created.data);
  }

  /** True if the earlier node is still the one to bring back, now that its successor is deleted too. */
  #outlasts(path: string, earlier: Lost, { node, txn, isReadable }: Lost, isChosen: boolean): boolean {
    if (earlier.node.kind === 'ephemeral') return false;
    if (earlier.successor === 'restore') return isChosen && isUntouched(node);
    if (node.kind === 'ephemeral') return true;
    // A recreated parent counts from 0, so a sequential successor was another item with the same name.
    if (!isChosen && (isNumbered(path) || txn.session === 0n)) return true;
    if (isChosen && !isNumbered(path) && isReadable && earlier.isReadable && isAlike(earlier.node, node)) return true;
    this.doubles.add(path);
    this.areDoublesReadable &&= earlier.isReadable;
    return this.#prefer === 'older';
  }

  #countIfChosen(txn: TxnInfo, path: string): boolean {
    const range = this.#ranges.of({ first: txn, last: txn }).at(0);
    if (range?.isReverted !== true) return false;
    const key = `${range.text} ${txn.session}`;
    const { first = txn, nodes = 0, paths = new Set<string>() } = this.deleters.get(key) ?? {};
    this.deleters.set(key, { first, last: txn, nodes: nodes + 1, paths: paths.add(path) });
    return true;
  }

  #keep(nodes: Map<string, Lost>, path: string, lost: Lost): void {
    nodes.set(path, lost);
    this.bytes += 150 + path.length + (lost.node.data?.length ?? 0);
    if (!this.#acls.has(lost.node.acl)) this.aclBytes += aclBytes(lost.node.acl);
    this.#acls.add(lost.node.acl);
  }
}
