// Finds the sequence counter that is closest to its overflow. It scans when asked, so that creates pay nothing.

import type { EngineView } from '@corral/core';
import { timeShare } from '@corral/platform';

type Tree = Pick<EngineView['tree'], 'indexEnd' | 'isLive' | 'cversion'>;

const nodesPerTurn = 50_000;

/** A node's sequence counter. One that has overflowed is negative, and counts as the highest. */
const counterOf = (tree: Tree, node: number): number =>
  node < tree.indexEnd && tree.isLive(node) ? tree.cversion(node) >>> 0 : 0;

export class SequenceUsage {
  #highest = 0;
  #isScanning = false;

  /**
   * The highest sequence counter, in percent of its range. A large tree is scanned in the background, so it may lag.
   */
  percent(tree: Tree): number {
    if (!this.#isScanning) this.#scan(tree, 0);
    return Math.min(100, Math.floor((100 * counterOf(tree, this.#highest)) / 2 ** 31));
  }

  #scan(tree: Tree, from: number): void {
    const end = Math.min(tree.indexEnd, from + nodesPerTurn);
    let highest = counterOf(tree, this.#highest);
    for (let node = from; node < end; node++) {
      const counter = counterOf(tree, node);
      if (counter <= highest) continue;
      highest = counter;
      this.#highest = node;
    }
    this.#isScanning = end < tree.indexEnd;
    if (this.#isScanning) void timeShare.slice('scans').then(() => this.#scan(tree, end));
  }
}
