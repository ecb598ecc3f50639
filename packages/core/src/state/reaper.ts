// Finds containers that have lost their last child, and expired TTL nodes. The leader deletes them with ordinary
// transactions.

import type { ReplicaOptions } from '../contract/options.ts';
import type { ReadView } from '../tree/read-view.ts';

export class Reaper {
  readonly #tree: ReadView;
  readonly #options: ReplicaOptions;
  #lastCheck: number | undefined;
  /** Deletions that the rate limit currently allows. */
  #credit = 0;

  constructor(tree: ReadView, options: ReplicaOptions) {
    this.#tree = tree;
    this.#options = options;
  }

  /** Paths of the containers and TTL nodes to delete now; empty between two periodic checks. */
  due(now: number, wall: number): string[] {
    this.#lastCheck ??= now;
    const elapsed = now - this.#lastCheck;
    if (elapsed < this.#options.containerCheckMs) return [];
    this.#lastCheck = now;
    // This check may run late, so the number of deletions allowed grows with the time actually elapsed.
    const gained = (this.#options.containersPerMinuteMax * elapsed) / 60_000;
    this.#credit = Math.min(this.#credit, 1) + gained;
    const paths: string[] = [];
    for (const node of this.#candidates(wall)) {
      if (this.#credit < 1) break;
      this.#credit--;
      paths.push(this.#tree.path(node));
    }
    return paths;
  }

  *#candidates(wall: number): Generator<number> {
    const tree = this.#tree;
    const neverUsedMs = this.#options.containerNeverUsedMs;
    for (const node of tree.containers) {
      if (tree.childCount(node) > 0) continue;
      const isUsed = tree.cversion(node) !== 0;
      if (isUsed || (neverUsedMs > 0 && wall - tree.mtime(node) > neverUsedMs)) yield node;
    }
    for (const node of tree.ttls)
      if (tree.childCount(node) === 0 && wall - tree.mtime(node) > tree.ttlMs(node)) yield node;
  }
}
