// The sizes on which the memory bounds depend. They come from requests and proposals, never from a server's own count.

import type { Txn } from '@corral/core';

/** Size of a node in a snapshot, without its path and data. */
const nodeBytes = 76;
/** The root and the nodes below /zookeeper, with a configuration. */
const emptyTreeBytes = 1024;
/** Bytes that a transaction adds to its request: header, results and digest. */
const txnBytes = 64;

export class Sizes {
  largestTxn = 0;
  /** The size of a tree in which every node that was ever proposed has its largest value. */
  tree = emptyTreeBytes;
  readonly #nodes = new Map<string, number>();

  /** A leader holds the transaction of a request before any checker can see it. */
  requested(bytes: number): void {
    this.largestTxn = Math.max(this.largestTxn, bytes + txnBytes);
  }

  proposed(txn: Txn, bytes: number): void {
    this.largestTxn = Math.max(this.largestTxn, bytes);
    for (const part of txn.kind === 'multi' ? txn.parts : [txn]) {
      if (part.kind !== 'create' && part.kind !== 'setData') continue;
      const before = this.#nodes.get(part.path) ?? 0;
      const now = Math.max(before, nodeBytes + part.path.length + (part.data?.length ?? 0));
      this.#nodes.set(part.path, now);
      this.tree += now - before;
    }
  }
}
