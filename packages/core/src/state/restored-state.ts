// The state as a recovery target: it loads a snapshot, replays the log, and records any anomalies.

import { digestVersion, epochOf, zxidZero } from '@corral/protocol';
import type { Acl, SessionId, Zxid } from '@corral/protocol';
import { isEpochStart } from '../base/continuity.ts';
import type { Entry } from '../contract/effects.ts';
import type { RecoveryTarget } from '../log/recovery-types.ts';
import type { SnapshotNode } from '../log/snapshot-node.ts';
import type { Txn, TxnDigest, TxnHeader } from '../log/txn.ts';
import { State } from './state.ts';
import type { StateOptions } from './state.ts';

/**
 * An ephemeralOwner looks like a TTL if its top byte is 0xff or, as in 3.5.3, 0x80 followed by zeros where a session id
 * has its timestamp.
 */
function looksLikeTtl(owner: bigint): boolean {
  const bits = BigInt.asUintN(64, owner);
  return bits >> 56n === 0xffn || bits >> 40n === 0x800000n;
}

/** Each replayed entry has a buffer of its own, which takes more memory than a small transaction. */
const replayedEntriesMax = 50_000;
const replayedBytesPerTick = 16 << 20;

export class RestoredState extends State implements RecoveryTarget {
  /** Logged digests that did not match the replayed tree. Each means a bug in this server or the leader. */
  digestMismatches = 0;
  /** True if the last digest in the log did not match the tree. If only earlier ones differ, the tree is right. */
  hasDiverged = false;
  /** TTL nodes found while TTL support is off. They are kept for the operator to deal with. */
  keptTtlNodes = 0;
  standaloneEpoch = 0;
  /** Zxid of the snapshot that was loaded. */
  snapshotZxid: Zxid = zxidZero;
  /** The most recent transactions, and the zxid before them. They seed a member's in-memory history. */
  readonly entries: Entry[] = [];
  base: Zxid = zxidZero;
  readonly #entriesKept: number;
  readonly #bytesKept: number;
  #entryBytes = 0;
  #bytesSinceTick = 0;
  /** Cleared after the load, because it may refer to the state that this one replaces. */
  #loading: StateOptions['loading'];
  /** First zxid whose digest is comparable. Before it, a fuzzy snapshot may be ahead of the replay. */
  comparableFrom = 0;

  /** `entriesKept`: number of recent transactions to keep in `entries`, up to as many bytes as may be in flight. */
  constructor({ loading, ...options }: StateOptions, entriesKept = 0) {
    super(options);
    this.#loading = loading;
    this.#entriesKept = Math.min(entriesKept, replayedEntriesMax);
    this.#bytesKept = options.inFlightBytesMax ?? Infinity;
  }

  /** The state of a new, empty server. */
  static fresh(options: StateOptions, entriesKept = 0): RestoredState {
    const state = new RestoredState(options, entriesKept);
    state.tree.addSystemNodes();
    return state;
  }

  session(id: SessionId, timeoutMs: number): void {
    this.sessions.add(id, timeoutMs).persisted = true;
  }

  acl(id: number, acl: readonly Acl[]): void {
    this.tree.acls.load(id, acl);
  }

  node(node: SnapshotNode): void {
    this.tree.loadNode(node);
    this.#loading?.(this.tree.sizeBytes);
  }

  nodesRead(): void {
    this.tree.listLoaded();
  }

  snapshotDone(snapshot: { readonly zxid: Zxid; readonly digest?: { readonly zxid: Zxid } | undefined }): void {
    this.tree.finishLoading();
    this.quotas.loaded();
    this.access.loaded();
    this.tree.lastZxid = this.snapshotZxid = this.base = snapshot.zxid;
    this.comparableFrom = snapshot.digest?.zxid ?? snapshot.zxid;
  }

  txn(header: TxnHeader, txn: Txn, digest?: TxnDigest, payload?: Uint8Array): void {
    if (this.tree.count === 0) this.tree.addSystemNodes(); // a log trusted without a snapshot
    if (isEpochStart(header.zxid)) this.standaloneEpoch = epochOf(header.zxid);
    this.apply(header, txn);
    this.#loading?.(this.tree.sizeBytes);
    this.#compact(payload?.length ?? 0);
    // Zab cannot send a standalone server's transaction with counter 0, so a learner that lacks it needs a SNAP.
    if (this.#entriesKept === 0 || payload === undefined || isEpochStart(header.zxid)) this.#forgetUpTo(header.zxid);
    else this.#remember({ zxid: header.zxid, payload: payload.slice() });
    if (digest?.version !== digestVersion || header.zxid < this.comparableFrom) return;
    this.hasDiverged = this.tree.digest.agreesWith(digest.value, header.zxid) === false;
    if (this.hasDiverged) this.digestMismatches++;
  }

  #forgetUpTo(zxid: Zxid): void {
    this.base = zxid;
    if (this.entries.length > 0) this.entries.length = this.#entryBytes = 0;
  }

  /** Otherwise a replay could need far more memory than the writes did. It has no ticks, so its bytes count instead. */
  #compact(replayedBytes: number): void {
    this.#bytesSinceTick += replayedBytes;
    if (this.#bytesSinceTick >= replayedBytesPerTick) {
      this.#bytesSinceTick = 0;
      this.tree.memory.tick();
    }
    this.tree.memory.slice();
  }

  /** Exceeds the limits for a while, so that the cost of trimming is amortized. The newest entry always stays. */
  #remember(entry: Entry): void {
    const { entries } = this;
    entries.push(entry);
    this.#entryBytes += entry.payload.length;
    if (entries.length < 2 * this.#entriesKept && this.#entryBytes < 1.125 * this.#bytesKept) return;
    let dropped = 0;
    while (entries.length - dropped > (this.#entryBytes > this.#bytesKept ? 1 : this.#entriesKept)) {
      const { zxid, payload } = entries[dropped++];
      this.base = zxid;
      this.#entryBytes -= payload.length;
    }
    entries.splice(0, dropped);
  }

  /**
   * Deletes ephemeral nodes whose session no longer exists. A node whose owner looks like a TTL stays even with TTL
   * support off: it is more likely data than an ephemeral of server 255. So does a node with children, which cannot be
   * ephemeral.
   */
  finish(): void {
    this.#loading = undefined;
    this.tree.acls.shareWith(undefined);
    if (this.tree.count === 0) this.tree.addSystemNodes();
    const orphaned = [...this.tree.ephemeralOwners()].map(([id]) => id as SessionId);
    for (const clientId of orphaned) {
      if (this.sessions.get(clientId) !== undefined) continue;
      const nodes = this.tree.ephemeralsOf(clientId);
      if (looksLikeTtl(clientId) || [...nodes].some((node) => this.tree.childCount(node) > 0)) {
        this.keptTtlNodes += nodes.size;
        continue;
      }
      this.apply({ clientId, cxid: 0, zxid: this.tree.lastZxid, time: 0 }, { kind: 'closeSession', paths: null });
    }
  }
}
