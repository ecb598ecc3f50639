// Quotas. Administrators write limits under /zookeeper/quota, and each replica maintains the usage there locally.
//
// Usage covers the whole subtree, including nested quotas, so it is the same on every member. Apache counts this way
// when a quota is created and at startup, but in between skips changes under a nested quota, so its members differ.
// Only the deepest quota above a change is enforced.
//
// A subtree is counted once and then tracked incrementally, even after its quota is deleted: any client may create and
// delete quotas, and each count walks the whole subtree.

import { PathSet, decodeText, encodeText, errorCodes, systemPaths } from '@corral/protocol';
import type { DataTree, TreeObserver } from './data-tree.ts';
import { parseLimits, quotaNodeOf } from './quota.ts';
import type { QuotaLimits } from './quota.ts';

export interface Quota {
  /** Root of the subtree that the quota limits. */
  readonly path: string;
  /** Undefined while the limits node is missing. */
  limits: QuotaLimits | 'malformed' | undefined;
  /** Index of the zookeeper_stats node. -1 while that node is missing, in which case the quota is not enforced. */
  statsNode: number;
  /** False until the subtree has been walked; `count` and `bytes` are valid only afterwards. */
  isCounted: boolean;
  count: number;
  bytes: number;
  isExceeded: boolean;
  /** Number of writes rejected by a hard limit. */
  refusals: number;
}

const none: readonly string[] = [];
/** Size limit of a quota's limits node. Valid data needs about 100 bytes; parsing 1 MB would block the event loop. */
const limitsBytesMax = 4096;

export class QuotaKeeper implements TreeObserver {
  readonly #tree: DataTree;
  readonly #byPath = new Map<string, Quota>();
  /** Quotas by the node index of their subtree's root, if that node exists. */
  readonly #byNode = new Map<number, Quota>();
  /**
   * Indexes of the zookeeper_stats nodes. They count as 0 bytes, or the usage stored in them would depend on itself.
   */
  readonly #statsNodes = new Set<number>();
  /** Quotas whose statistics node is out of date. */
  readonly #changed = new Set<Quota>();
  readonly #paths = new PathSet();

  constructor(tree: DataTree) {
    this.#tree = tree;
  }

  all(): Iterable<Quota> {
    return this.#byPath.values();
  }

  // Handlers for changes of the tree.

  created(path: string, node: number): void {
    const place = quotaNodeOf(path);
    if (place?.kind === 'stats') this.#statsNodes.add(node);
    if (this.#byPath.size > 0) {
      const quota = this.#byPath.get(path);
      if (quota !== undefined) this.#byNode.set(node, quota);
      this.#add(node, 1, this.#bytesOf(node));
    }
    if (place === undefined) return;
    const quota = this.#at(place.target);
    if (place.kind === 'limits') quota.limits = this.#limitsOf(node);
    else this.#startStats(quota, node);
  }

  /** `bytes` is the change in the size of the node's data. */
  dataChanged(path: string, node: number, bytes: number): void {
    if (this.#statsNodes.has(node)) return;
    const place = quotaNodeOf(path);
    if (place !== undefined) this.#at(place.target).limits = this.#limitsOf(node);
    if (this.#byPath.size > 0) this.#add(node, 0, bytes);
  }

  deleting(node: number): void {
    if (this.#byPath.size === 0) return;
    const path = this.#tree.path(node);
    this.#add(node, -1, -this.#bytesOf(node));
    const own = this.#byPath.get(path);
    if (own !== undefined) {
      this.#byNode.delete(node);
      this.#dropIfUnused(own, -1);
    }
    const place = quotaNodeOf(path);
    if (place === undefined) return;
    const quota = this.#at(place.target);
    if (place.kind === 'limits') quota.limits = undefined;
    else {
      quota.statsNode = -1;
      this.#statsNodes.delete(node);
    }
    this.#dropIfUnused(quota, this.#tree.find(quota.path));
  }

  /**
   * Updates the statistics nodes at the end of a transaction. Returns the paths that have just exceeded a soft limit.
   */
  settle(): readonly string[] {
    if (this.#changed.size === 0) return none;
    const crossed: string[] = [];
    for (const quota of this.#changed) {
      if (quota.limits === undefined || quota.statsNode < 0) continue;
      const isExceeded = exceedsSoftLimit(quota);
      if (isExceeded && !quota.isExceeded) crossed.push(quota.path);
      quota.isExceeded = isExceeded;
      this.#write(quota);
    }
    this.#changed.clear();
    return crossed;
  }

  /** Finds the quotas of a loaded snapshot, and counts their usage in one walk. */
  loaded(): void {
    this.#walk(this.#tree.find(systemPaths.quota), (node) => {
      const place = quotaNodeOf(this.#tree.path(node));
      if (place === undefined) return;
      const quota = this.#at(place.target);
      if (place.kind === 'stats') this.#statsNodes.add((quota.statsNode = node));
      // At startup, Apache ignores a limits node that has children.
      else if (this.#tree.childCount(node) === 0) quota.limits = this.#limitsOf(node);
    });
    if (this.#byPath.size === 0) return;
    for (const quota of this.#byPath.values()) {
      quota.isCounted = true;
      // Refresh the statistics node even if the subtree is gone: the snapshot may hold stale usage.
      this.#changed.add(quota);
    }
    this.#walk(0, (node) => this.#add(node, 1, this.#bytesOf(node)));
    this.settle();
  }

  // Enforcement of quota limits.

  /** Checks a write against the hard limits that cover `path`. Returns an error code, or 0. */
  check(path: string, countAdded: number, bytesAdded: number): number {
    const quota = this.#enforced(path);
    if (quota?.limits === undefined) return 0;
    if (quota.limits === 'malformed') return errorCodes.MarshallingError;
    if (quota.statsNode < 0) return 0;
    const { countHard, bytesHard } = quota.limits;
    const isOver =
      (countAdded > 0 && countHard > -1 && quota.count + countAdded > countHard) ||
      (bytesAdded !== 0 && bytesHard > -1 && quota.bytes + bytesAdded > bytesHard);
    if (!isOver) return 0;
    quota.refusals++;
    return errorCodes.QuotaExceeded;
  }

  /** The deepest quota with limits that covers path. */
  #enforced(path: string): Quota | undefined {
    if (this.#byPath.size === 0) return undefined;
    for (let at = this.#paths.covering(path); at !== undefined; at = at.above) {
      const quota = this.#byPath.get(at.path);
      if (quota?.limits !== undefined) return quota;
    }
    return undefined;
  }

  /** Null data is malformed, while an empty string means no limits. */
  #limitsOf(node: number): QuotaLimits | 'malformed' {
    const data = this.#tree.data(node);
    return data === null || data.length > limitsBytesMax ? 'malformed' : parseLimits(decodeText(data, 0, data.length));
  }

  // Counting of the nodes and bytes under each quota.

  /** Gets or creates the quota of exactly this path. */
  #at(path: string): Quota {
    let quota = this.#byPath.get(path);
    if (quota !== undefined) return quota;
    quota = {
      ...{ path, limits: undefined, statsNode: -1, isCounted: false, count: 0, bytes: 0 },
      ...{ isExceeded: false, refusals: 0 },
    };
    this.#byPath.set(path, quota);
    this.#paths.add(path);
    const node = this.#tree.find(path);
    if (node >= 0) this.#byNode.set(node, quota);
    return quota;
  }

  /**
   * Forgets a quota without limits and statistics nodes, unless that would discard the count of an existing subtree.
   */
  #dropIfUnused(quota: Quota, node: number): void {
    if (quota.limits !== undefined || quota.statsNode >= 0 || (quota.isCounted && node >= 0)) return;
    this.#byPath.delete(quota.path);
    this.#byNode.delete(node);
    this.#paths.delete(quota.path);
  }

  #startStats(quota: Quota, statsNode: number): void {
    quota.statsNode = statsNode;
    if (!quota.isCounted) {
      quota.isCounted = true;
      quota.count = quota.bytes = 0;
      this.#walk(this.#tree.find(quota.path), (node) => {
        quota.count++;
        quota.bytes += this.#bytesOf(node);
      });
    }
    this.#write(quota);
  }

  /** Adds `count` nodes and `bytes` to the usage of every quota at or above `node`. */
  #add(node: number, count: number, bytes: number): void {
    for (let at = node; at >= 0; at = this.#tree.parent(at)) {
      const quota = this.#byNode.get(at);
      if (quota?.isCounted !== true) continue;
      quota.count += count;
      quota.bytes += bytes;
      this.#changed.add(quota);
    }
  }

  #bytesOf(node: number): number {
    return this.#statsNodes.has(node) ? 0 : Math.max(0, this.#tree.dataLength(node));
  }

  #write({ statsNode, count, bytes }: Quota): void {
    this.#tree.rewrite(statsNode, encodeText(`count=${count},bytes=${bytes}`));
  }

  #walk(top: number, visit: (node: number) => void): void {
    if (top < 0) return;
    const tree = this.#tree;
    const open = [top];
    for (let node = open.pop(); node !== undefined; node = open.pop()) {
      visit(node);
      for (let child = tree.firstChild(node); child >= 0; child = tree.nextSibling(child)) open.push(child);
    }
  }
}

/** A hard limit overrides the soft limit of the same kind. */
function exceedsSoftLimit({ limits, count, bytes }: Quota): boolean {
  if (limits === undefined || limits === 'malformed') return false;
  const tooMany = limits.countHard < 0 && limits.count > -1 && count > limits.count;
  return tooMany || (limits.bytesHard < 0 && limits.bytes > -1 && bytes > limits.bytes);
}
