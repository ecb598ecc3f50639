// The state while it is being restored from disk, snapshot first, then the log on top; and what was found on the way.

import { digestVersion, zxidZero } from '@corral/protocol';
import type { Acl, SessionId, Zxid } from '@corral/protocol';
import type { Entry } from '../contract/effects.ts';
import type { RecoveryTarget } from '../log/recovery.ts';
import type { SnapshotNode } from '../log/snapshot-node.ts';
import type { Txn, TxnDigest, TxnHeader } from '../log/txn.ts';
import { State } from './state.ts';
import type { StateOptions } from './state.ts';

/**
 * Whether the owner of a node says a time to live: 0xff on top, and for 3.5.3 0x80 with zeros, where the id of a session has a
 * clock.
 */
function saysTtl(owner: bigint): boolean {
  const bits = BigInt.asUintN(64, owner);
  return bits >> 56n === 0xffn || bits >> 40n === 0x800000n;
}

export class RestoredState extends State implements RecoveryTarget {
  /** Recorded tree digests that did not match what was replayed: a defect somewhere, here or in the writer. */
  digestMismatches = 0;
  /** The last recorded digest did not match. An earlier mismatch alone was a wrong digest, not a wrong tree. */
  hasDiverged = false;
  /** Nodes with a time to live on a server that has no such nodes; they stay until somebody decides. */
  keptTtlNodes = 0;
  /** Zxid of the snapshot that was loaded. */
  snapshotZxid: Zxid = zxidZero;
  /** The last transactions as bytes, and the zxid before them, for a member of an ensemble. */
  readonly entries: Entry[] = [];
  base: Zxid = zxidZero;
  readonly #entriesKept: number;
  /** Digests recorded behind a fuzzy snapshot's own mean nothing until replay has caught up with it. */
  comparableFrom = 0;

  /** `entriesKept`: how many of the last transactions are remembered as bytes. */
  constructor(options: StateOptions, entriesKept = 0) {
    super(options);
    this.#entriesKept = entriesKept;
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
    this.apply(header, txn);
    if (this.#entriesKept > 0 && payload !== undefined) this.#remember({ zxid: header.zxid, payload: payload.slice() });
    else this.base = header.zxid;
    if (digest?.version !== digestVersion || header.zxid < this.comparableFrom) return;
    this.hasDiverged = digest.value !== this.tree.digest.value;
    if (this.hasDiverged) this.digestMismatches++;
  }

  /** Keeps between one and two times as many as are asked for, so that forgetting costs nothing. */
  #remember(entry: Entry): void {
    this.entries.push(entry);
    if (this.entries.length < 2 * this.#entriesKept) return;
    this.base = this.entries[this.#entriesKept - 1].zxid;
    this.entries.splice(0, this.#entriesKept);
  }

  /**
   * Ephemerals whose session did not survive go, as on every server that restarts. A node whose owner looks like a TTL
   * stays also where TTL nodes are switched off: it is more likely data than an ephemeral of server 255. So does what has
   * children, which no ephemeral has.
   */
  finish(): void {
    if (this.tree.count === 0) this.tree.addSystemNodes();
    const orphaned = [...this.tree.ephemeralOwners()].map(([id]) => id as SessionId);
    for (const clientId of orphaned) {
      if (this.sessions.get(clientId) !== undefined) continue;
      const nodes = this.tree.ephemeralsOf(clientId);
      if (saysTtl(clientId) || [...nodes].some((node) => this.tree.childCount(node) > 0)) {
        this.keptTtlNodes += nodes.size;
        continue;
      }
      this.apply({ clientId, cxid: 0, zxid: this.tree.lastZxid, time: 0 }, { kind: 'closeSession', paths: null });
    }
  }
}
