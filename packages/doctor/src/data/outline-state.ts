// A restored state with only the nodes that a start looks at. It measures the others, so that a tool can recover a large
// tree beside the server that needs the memory.

import { randomInt } from 'node:crypto';
import { availableMemory } from '@corral/config';
import { RestoredState, TreeMeter, nodeBytes } from '@corral/core';
import type { SnapshotNode } from '@corral/core';
import { decodeText, systemPaths } from '@corral/protocol';
import type { Acl } from '@corral/protocol';

type Replayed = Parameters<RestoredState['txn']>;

/** The list of members, and its ancestors. A snapshot has an empty path for the root. */
const keptPaths: readonly string[] = ['', systemPaths.zookeeper, systemPaths.config];

export class TooLarge extends Error {
  constructor() {
    super('the tree is larger than the memory');
  }
}

/** Throws TooLarge instead of taking much of the memory itself. */
export const newMeter = (): TreeMeter =>
  new TreeMeter(randomInt(2 ** 31), (nodes) => {
    if (nodes * nodeBytes > availableMemory().container) throw new TooLarge();
  });

export class OutlineState extends RestoredState {
  readonly meter: TreeMeter = newMeter();
  /** The largest size that the tree had during the replay. */
  peakBytes = 0;

  override acl(id: number, acl: readonly Acl[]): void {
    this.meter.acl(id, acl);
  }

  override node(node: SnapshotNode): void {
    const { bytes, pathStart, pathEnd } = node;
    this.meter.node(node);
    if (pathEnd - pathStart <= systemPaths.config.length && keptPaths.includes(decodeText(bytes, pathStart, pathEnd)))
      super.node(node);
  }

  override snapshotDone(snapshot: Parameters<RestoredState['snapshotDone']>[0]): void {
    this.meter.snapshotDone();
    this.peakBytes = this.meter.sizeBytes;
    super.snapshotDone(snapshot);
  }

  override txn(header: Replayed[0], txn: Replayed[1]): void {
    this.meter.txn(header, txn);
    this.peakBytes = Math.max(this.peakBytes, this.meter.sizeBytes);
    // A failed write only advances the zxid.
    super.txn(header, txn.kind === 'setData' && txn.path === systemPaths.config ? txn : { kind: 'error', code: 0 });
  }
}
