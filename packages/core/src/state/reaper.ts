// Finds the containers and TTL nodes that are due: containers that have lost their last child, TTL nodes that nobody has touched
// for long enough. The leader deletes them by ordinary transactions.

import type { ReplicaOptions } from '../contract/options.ts';
import type { ReadView } from '../tree/read-view.ts';

export class Reaper {
  readonly #tree: ReadView;
  readonly #options: ReplicaOptions;
  #lastCheck: number | undefined;
  /** Deletions that the limit allows by now. */
  #credit = 0;

  constructor(tree: ReadView, options: ReplicaOptions) {
    this.#tree = tree;
    this.#options = options;
  }

  /** Paths to delete now; empty unless a check is due. */
  due(now: number, wall: number): string[] {
    this.#lastCheck ??= now;
    const elapsed = now - this.#lastCheck;
    if (elapsed < this.#options.containerCheckMs) return [];
    this.#lastCheck = now;
    // Checks come late when the host's ticks are rarer, so what they may delete goes by the time that has passed.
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
