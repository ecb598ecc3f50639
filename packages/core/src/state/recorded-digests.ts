// Compares the digest in each transaction with the tree after applying it.

import type { Zxid } from '@corral/protocol';
import type { TxnDigest } from '../log/txn.ts';
import type { ReplicaStats } from '../contract/stats.ts';
import type { ReadView } from '../tree/read-view.ts';
import { digestVersion } from '@corral/protocol';

/** The data tree to verify, and the server's counters for digest mismatches. */
interface Replicated {
  readonly tree: ReadView;
  readonly stats: ReplicaStats;
}

/** Minimum time between two step-downs for a wrong digest, in ms. */
const stepDownIntervalMs = 10 * 60_000;

export class RecordedDigests {
  readonly #isEnabled: boolean;
  /**
   * Digests of earlier zxids are not compared. Infinity after a SNAP until `caughtUp`: Apache's snapshots are fuzzy,
   * and may already contain later transactions.
   */
  comparableFrom: number;
  /** Number of wrong digests that this server has proposed and already reacted to. */
  #counted = 0;
  #trustedUntil = -Infinity;

  constructor(isEnabled: boolean, comparableFrom: number) {
    this.#isEnabled = isEnabled;
    this.comparableFrom = comparableFrom;
  }

  /** Called when synchronization has ended at `last`. Later digests are comparable. */
  caughtUp(last: Zxid): void {
    if (this.comparableFrom === Infinity) this.comparableFrom = last + 1;
  }

  /** Compares the tree with a transaction's digest, and counts mismatches. Undefined if they are not comparable. */
  agree(zxid: Zxid, digest: TxnDigest | undefined, { tree, stats }: Replicated): boolean | undefined {
    if (!this.#isEnabled || digest?.version !== digestVersion || zxid < this.comparableFrom) return undefined;
    const agrees = tree.digest.agreesWith(digest.value, zxid);
    if (agrees === false) stats.digestMismatches++;
    return agrees;
  }

  /**
   * A leader steps down if its tree did not match a digest that it proposed. Following another leader shows if the tree
   * or the digest was wrong, and repairs the tree.
   */
  mustStepDown({ stats }: Pick<Replicated, 'stats'>, now: number): boolean {
    const isNew = stats.wrongDigestsSent > this.#counted;
    this.#counted = stats.wrongDigestsSent;
    if (!isNew || now < this.#trustedUntil) return false;
    this.#trustedUntil = now + stepDownIntervalMs;
    return true;
  }
}
