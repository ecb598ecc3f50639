// The children of a node in sorted order. The tree keeps them unsorted, and sorting a million takes seconds, so a listing
// is made in slices, kept for a while, and brought up to date by merging.

import type { Pace, Scans, Steps } from '@corral/member';
import { baseName, nameContains } from '@corral/protocol';
import { compareNaturally } from './natural-order.ts';
import type { Tree } from './reader.ts';

const listingLimits = {
  /** Minimum number of children for a listing to be cached. */
  keptFrom: 1000,
  /** Maximum children of one node that are traversed without yielding to the event loop. */
  siblingsMax: 10_000,
  keptMax: 8,
  keptMs: 60_000,
} as const;

export interface ListingOptions {
  readonly order: 'name' | 'created' | 'natural';
  readonly filter?: string | undefined;
}

/** Marks the slot of a node that was deleted during the sort. */
const hole = -1;

/** The children of one node as of one zxid. */
export class Listing {
  readonly tree: Tree;
  readonly parent: number;
  readonly zxid: number;
  readonly #options: ListingOptions;
  /** Tree indexes of the children, in sort order. Check each with `has`: the child may have been deleted. */
  nodes = new Int32Array(0);

  constructor(tree: Tree, parent: number, options: ListingOptions) {
    this.tree = tree;
    this.parent = parent;
    this.zxid = tree.lastZxid;
    this.#options = options;
  }

  /** False if the child was deleted, or its index reused, after the listing's `zxid`. */
  has(node: number): boolean {
    return node !== hole && this.tree.parent(node) === this.parent && this.tree.czxid(node) <= this.zxid;
  }

  /** Fills the listing, reusing the sorted order of an earlier one. */
  *build(earlier: Listing | undefined, pace: Pace): Steps<this> {
    const kept = earlier?.nodes ?? this.nodes;
    const all = new Int32Array(kept.length + this.tree.childCount(this.parent));
    let count = 0;
    const candidates = this.#candidates();
    for (const node of kept) {
      if (earlier!.has(node)) all[count++] = node;
      if (pace.isDue(2)) yield;
    }
    const sorted = count;
    for (let i = 0, end = candidates?.length ?? this.tree.indexEnd; i < end; i++) {
      const node = candidates?.[i] ?? i;
      const isNew = this.has(node) && earlier?.has(node) !== true;
      if (isNew && this.#passes(node)) all[count++] = node;
      if (pace.isDue(isNew ? 10 + (this.tree.pathLength(node) >> 4) : 1)) yield;
    }
    const spare = new Int32Array(count);
    yield* this.#sort(all, spare, sorted, count, pace);
    this.nodes = spare.subarray(0, yield* this.#merge(all, spare, 0, sorted, count, pace));
    return this;
  }

  /**
   * The parent's children; undefined if too many to list without yielding, in which case the caller scans all node
   * indexes.
   */
  #candidates(): number[] | undefined {
    const { tree, parent } = this;
    if (tree.childCount(parent) > listingLimits.siblingsMax) return undefined;
    const children: number[] = [];
    for (let child = tree.firstChild(parent); child >= 0; child = tree.nextSibling(child)) children.push(child);
    return children.reverse();
  }

  #passes(node: number): boolean {
    const { filter } = this.#options;
    return filter === undefined || nameContains(baseName(this.tree.path(node)), filter);
  }

  #compare(a: number, b: number): number {
    const { tree } = this;
    if (this.#options.order === 'natural') return compareNaturally(baseName(tree.path(a)), baseName(tree.path(b)));
    const byAge = this.#options.order === 'created' ? tree.czxid(a) - tree.czxid(b) : 0;
    return byAge || tree.comparePaths(a, b, tree.pathLength(this.parent));
  }

  /** Merge-sorts `nodes` from `start` to `end`. Unlike the built-in sort, it can yield to the event loop. */
  *#sort(nodes: Int32Array, spare: Int32Array, start: number, end: number, pace: Pace): Steps<void> {
    if (end - start < 2) return;
    const middle = (start + end) >>> 1;
    if (middle - start > 1) yield* this.#sort(nodes, spare, start, middle, pace);
    if (end - middle > 1) yield* this.#sort(nodes, spare, middle, end, pace);
    const [last, first] = [nodes[middle - 1], nodes[middle]];
    if (pace.isDue(10 + (this.has(last) ? this.tree.pathLength(last) >> 3 : 0))) yield;
    if (this.has(last) && this.has(first) && this.#compare(last, first) < 0) return;
    const filled = yield* this.#merge(nodes, spare, start, middle, end, pace);
    nodes.set(spare.subarray(start, filled), start);
    nodes.fill(hole, filled, end);
  }

  /** Merges two sorted ranges into `to`, dropping deleted nodes. Returns the end of the result. */
  *#merge(from: Int32Array, to: Int32Array, start: number, middle: number, end: number, pace: Pace): Steps<number> {
    let [left, right, filled] = [start, middle, start];
    while (left < middle || right < end) {
      let units = this.#options.order === 'natural' ? 40 : 4;
      if (left < middle && !this.has(from[left])) left++;
      else if (right < end && !this.has(from[right])) right++;
      else {
        const isLeft = right === end || (left < middle && this.#compare(from[left], from[right]) < 0);
        to[filled] = isLeft ? from[left++] : from[right++];
        units += this.tree.pathLength(to[filled++]) >> 3;
      }
      if (pace.isDue(units)) yield;
    }
    return filled;
  }
}

interface Kept {
  /** The listing under its tree. A weak map, so that a tree can be freed once a SNAP has replaced it. */
  readonly byTree: WeakMap<Tree, Promise<Listing | undefined>>;
  readonly timer: NodeJS.Timeout;
}

/** A cache of sorted child lists, shared by all callers: whoever may read a node may see all its children's names. */
export class Listings {
  readonly #kept = new Map<string, Kept>();

  /** Returns the sorted children of `parent`, updating a cached listing if they have changed. */
  of(tree: Tree, parent: number, options: ListingOptions, scans: Scans): Promise<Listing> {
    const build = (earlier?: Listing): Promise<Listing> =>
      scans.run((pace) => new Listing(tree, parent, options).build(earlier, pace));
    if (tree.childCount(parent) < listingLimits.keptFrom) return build();
    const key = JSON.stringify([parent, tree.czxid(parent), options.order, options.filter]);
    const changedAt = tree.pzxid(parent);
    // Requests that arrive during a sort wait for it, instead of sorting too.
    const listing = Promise.resolve(this.#kept.get(key)?.byTree.get(tree)).then((earlier) => {
      if (earlier === undefined) return build();
      return earlier.zxid >= changedAt ? earlier : build(earlier);
    });
    this.#keep(key, new WeakMap([[tree, listing.catch(() => undefined)]]));
    return listing;
  }

  /** A method of its own, because a timer keeps all that the closures of its scope refer to. */
  #keep(key: string, byTree: Kept['byTree']): void {
    this.#drop(key);
    if (this.#kept.size >= listingLimits.keptMax) this.#drop(this.#kept.keys().next().value!);
    const timer = setTimeout(() => this.#drop(key), listingLimits.keptMs).unref();
    this.#kept.set(key, { byTree, timer });
  }

  #drop(key: string): void {
    clearTimeout(this.#kept.get(key)?.timer);
    this.#kept.delete(key);
  }
}
