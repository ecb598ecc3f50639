// Schedules snapshots by transaction count, log size or request: one at a time, with jitter between servers.

import type { Zxid } from '@corral/protocol';
import { zxidZero } from '@corral/protocol';
import { SnapshotCancelled } from '../contract/effects.ts';
import type { Host, SnapshotSource } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';
import type { SnapshotForm } from '../log/snapshot-writer.ts';
import { SnapshotWriter, nodeFixedBytes } from '../log/snapshot-writer.ts';
import type { ReplicaOptions } from '../contract/options.ts';
import type { State } from './state.ts';
import { FrozenTree } from '../tree/frozen-tree.ts';
import { thresholdsOf } from '../base/thresholds.ts';

/**
 * The default snapCount is the tree size divided by `snapshotBytesPerTxn`, and at least `snapCountMin`. So the snapshot
 * cost per write does not grow with the tree, and replaying the log takes about as long as loading the snapshot.
 */
const snapCountMin = 100_000;
const snapshotBytesPerTxn = 500;

/**
 * A point-in-time snapshot that the caller reads in chunks while the state keeps changing. `grown` is called in the
 * middle of a change that has added a chunk, and may abandon the snapshot.
 */
export function snapshotOf(
  { tree, sessions }: State,
  options: Pick<ReplicaOptions, 'digestEnabled' | 'serializeLastZxid' | 'thresholds'>,
  form: SnapshotForm = 'file',
  zxid: Zxid = tree.lastZxid,
  grown?: () => void,
): SnapshotSource {
  const ending = {
    zxid,
    ...(options.digestEnabled ? { digest: tree.digest.value } : {}),
    ...(options.serializeLastZxid ? { lastZxid: zxid } : {}),
  };
  const writer = new SnapshotWriter(form, thresholdsOf(options).snapshotChunkBytes);
  writer.begin(
    [...sessions.values()].filter((s) => s.persisted).map((s) => [s.id, s.timeoutMs] as const),
    tree.acls.entries(),
  );
  let isReading = false;
  let isAbandoned = false;
  const frozen = new FrozenTree(tree, (node) => {
    if (isAbandoned) return;
    const before = writer.heldBytes;
    writer.node(node);
    if (!isReading && writer.heldBytes > before) grown?.();
  });
  const advance = (): boolean => {
    isReading = true;
    // Serialize one node at a time, because a single node may hold a megabyte.
    const hasMore = frozen.advance(1);
    isReading = false;
    return hasMore;
  };
  let isOpen = true;
  let borrowed: Uint8Array | undefined;
  return {
    zxid,
    bytes: snapshotBytesOf({ tree }),
    get heldBytes() {
      return writer.heldBytes;
    },
    next: (how) => {
      if (!tree.isWhole || isAbandoned) throw new SnapshotCancelled(zxid);
      if (borrowed !== undefined) writer.recycle(borrowed);
      for (;;) {
        const chunk = writer.drain();
        borrowed = how === 'borrow' ? chunk : undefined;
        if (chunk !== undefined) return chunk;
        if (!isOpen) return null;
        if (advance()) continue;
        isOpen = false;
        writer.finish(ending);
      }
    },
    abandon: () => {
      isAbandoned = true;
      frozen.thaw();
      writer.discard();
    },
  };
}

/** The size of an uncompressed snapshot, without its sessions and ACLs. */
export const snapshotBytesOf = ({ tree }: Pick<State, 'tree'>): number => tree.dataBytes + tree.count * nodeFixedBytes;

const snapCountFor = (state: State): number => Math.max(snapCountMin, snapshotBytesOf(state) / snapshotBytesPerTxn);

export class Snapshots {
  readonly #options: ReplicaOptions;
  readonly #host: Host;
  readonly #random: () => number;
  readonly #sourceOf: () => SnapshotSource;
  #isWriting = false;
  #txns: number;
  #bytesAtSnapshot = 0;
  #bytesAtRoll = 0;
  /** Fraction of snapCount, from 0.5 to 1, after which the next snapshot is due. */
  #dueShare = 1;
  #dueBytes = 0;
  /** The snapshot that was written last, for reports. */
  last: { readonly zxid: Zxid; readonly wall: number } = { zxid: zxidZero, wall: 0 };

  /** `replayed`: transactions that came from the log at start; they count towards the next snapshot. */
  constructor(
    options: ReplicaOptions,
    host: Host,
    random: () => number,
    replayed: number,
    sourceOf: () => SnapshotSource,
  ) {
    this.#sourceOf = sourceOf;
    this.#options = options;
    this.#host = host;
    this.#random = random;
    this.#txns = replayed;
    this.drawThresholds();
  }

  /** Counts committed transactions, and starts a snapshot or rolls the log when due. `logBytes` is a running total. */
  committed(txns: number, logBytes: number, state: State): void {
    this.#txns += txns;
    const { snapBytes, logBytesMax } = this.#options;
    const dueTxns = this.#dueShare * (this.#options.snapCount ?? snapCountFor(state));
    const isDue = this.#txns > dueTxns || (snapBytes > 0 && logBytes - this.#bytesAtSnapshot > this.#dueBytes);
    if (isDue && !this.#isWriting) this.#start(logBytes);
    else if (logBytesMax > 0 && logBytes - this.#bytesAtRoll > logBytesMax) this.#roll(logBytes);
  }

  /** Makes a snapshot due at the next commit, when the state is known to be part of the ensemble's history. */
  request(): void {
    if (!this.#isWriting) this.#txns = Infinity;
  }

  #start(logBytes: number): void {
    this.#isWriting = true;
    this.#txns = 0;
    this.#bytesAtSnapshot = logBytes;
    this.drawThresholds();
    this.#roll(logBytes);
    this.#host.writeSnapshot(this.#sourceOf());
  }

  done(zxid: Zxid, wall: number, error: string | undefined): void {
    invariant(this.#isWriting, 'one snapshot is written at a time', { zxid });
    this.#isWriting = false;
    if (error === undefined) this.last = { zxid, wall };
  }

  #roll(logBytes: number): void {
    this.#bytesAtRoll = logBytes;
    this.#host.rollLog();
  }

  /** Randomizes the next snapshot's thresholds, so that servers do not all write snapshots at the same moment. */
  drawThresholds(): void {
    const { snapBytes } = this.#options;
    this.#dueShare = (1 + this.#random()) / 2;
    this.#dueBytes = snapBytes / 2 + this.#random() * (snapBytes / 2);
  }
}

/** Numbers in [0, 1) from a seed (a 32-bit mix of a counter). */
export function randomFrom(seed: number): () => number {
  let counter = seed | 0;
  return () => {
    counter = (counter + 0x6d2b79f5) | 0;
    let x = Math.imul(counter ^ (counter >>> 15), 1 | counter);
    x ^= x + Math.imul(x ^ (x >>> 7), 61 | x);
    return ((x ^ (x >>> 14)) >>> 0) / 4294967296;
  };
}
