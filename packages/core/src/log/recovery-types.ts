// The interface of recovery (recovery.ts), and the context that its steps share.

import type { Acl, SessionId, Zxid } from '@corral/protocol';
import type { Files, HistoryDirs } from './files.ts';
import type { RecoveryRefused, RefusalFacts } from './recovery-refused.ts';
import type { Repairs } from './repairs.ts';
import type { SnapshotNode } from './snapshot-node.ts';
import type { SnapshotSummary } from './snapshot-reader.ts';
import type { Txn, TxnDigest, TxnHeader } from './txn.ts';

/** Receives the recovered state. A target is discarded if its snapshot fails to load. */
export interface RecoveryTarget {
  session(id: SessionId, timeoutMs: number): void;
  acl(id: number, acl: readonly Acl[]): void;
  /** `node` is valid only during the call. Throws ProtocolError if it cannot be inserted. */
  node(node: SnapshotNode): void;
  /** Called after each batch of nodes. May throw for any node of the batch. */
  nodesRead?(): void;
  /** Called once the snapshot is verified. `zxid` is from its file name, and replay starts after it. */
  snapshotDone(snapshot: { readonly zxid: Zxid; readonly digest?: SnapshotSummary['digest'] }): void;
  /** Replays one logged transaction. `payload` is valid only during the call. */
  txn(header: TxnHeader, txn: Txn, digest?: TxnDigest, payload?: Uint8Array): void;
  /** The epoch of the last replayed transaction with counter 0, which only a standalone server logs. */
  readonly standaloneEpoch?: number;
}

export interface RecoveryOptions extends HistoryDirs {
  /** False with forceSync=no, where a power loss may take any part of the open log. */
  readonly forceSync?: boolean;
  /** Replay a log from nothing when there is no snapshot at all (snapshot.trust.empty). */
  readonly trustEmptySnapshot?: boolean;
  /** Refuse a `missingFile`, because no leader can replace this history. */
  readonly needsAllFiles?: boolean;
  /** For tools: neither repair nor sync any file. */
  readonly readOnly?: boolean;
  /** Called once the recovery has succeeded, while the files are still as it found them. */
  readonly beforeRepairs?: (files: Files) => void;
  /** Reports recovery progress after every file, and periodically within a long log. */
  readonly progress?: (step: { readonly file: string; readonly replayed: number }) => void;
}

export interface RecoveryResult<T> {
  /** A recorded file that is missing or empty although the zxids show no gap. Such a history must not be served. */
  readonly missingFile: string | undefined;
  readonly target: T;
  /** Zxid of the last recovered transaction; 0 if there is none. */
  readonly lastZxid: Zxid;
  /** The snapshot that was loaded. Undefined for an empty directory, or a log replayed with snapshot.trust.empty. */
  readonly snapshotFile: string | undefined;
  readonly snapshotZxid: Zxid | undefined;
  readonly replayed: number;
  /** Messages for the operator: skipped snapshots, truncated tails, removed empty files. */
  readonly notes: readonly string[];
}

export interface RecoveryContext {
  readonly files: Files;
  readonly options: RecoveryOptions;
  /** No step changes a file. It adds the change here, and the last step makes them all. */
  readonly repairs: Repairs;
  /** Makes the refusal for a damaged history. */
  readonly damage: (facts: RefusalFacts) => RecoveryRefused;
}
