// What the engine gives the pipeline for a role: the route by which writes get their order. The pipeline builds its
// role from it (roles/role.ts).

import type { EnsembleConfig, SessionId, Zxid } from '@corral/protocol';
import type { Txn, TxnHeader } from '../../log/txn.ts';
import type { DigestHalves } from '@corral/protocol';
import type { LeaderAccess, LeasedMembers } from '../../contract/clients.ts';
import type { RosterView } from '../../sessions/passwords.ts';

export interface LeadingOrdering {
  readonly kind: 'leading';
  /** Zxid before the first proposal. */
  readonly lastZxid: Zxid;
  /** True with leaderServes=no: the leader accepts no client connections. */
  readonly rejectsClients?: boolean;
  readonly areMovesLogged?: boolean;
  /** Absent on a standalone server. */
  readonly members?: LeasedMembers | undefined;
  /**
   * Proposes a transaction: encodes its log record, points its data at that record (log/txn-views.ts), and returns its
   * size in bytes. `digest` is that of the tree after the transaction.
   */
  propose(header: TxnHeader, txn: Txn, digest: DigestHalves | undefined): number;
  /**
   * Calls back once a quorum has confirmed this leader and all earlier proposals are committed. Absent on a standalone
   * server.
   */
  confirm?(done: () => void): void;
  /** Notifies the learner `from` that the session has moved away, before all later proposals. */
  moved?(session: SessionId, from: number): void;
  /** Returns the configuration (version `zxid`) that a reconfig request would produce, or an error code. */
  plan?(request: ReconfigurationRequest, zxid: Zxid): EnsembleConfig | number;
  /** Marks the proposal `zxid` as a reconfiguration to `config`. */
  reconfigure?(zxid: Zxid, config: EnsembleConfig): void;
}

export interface ReconfigurationRequest {
  readonly joining: string | null;
  readonly leaving: string | null;
  readonly newMembers: string | null;
  /** The configuration version that the client expects to be current; -1 for any. */
  readonly version: bigint;
}

export interface LearningOrdering {
  readonly kind: 'learning';
  readonly leader: LeaderAccess;
}

/** readOnly: no leader, only read-only clients are served. closed: no new client is served, and writes wait. */
export type Ordering = (
  | LeadingOrdering
  | LearningOrdering
  | { readonly kind: 'readOnly' }
  | { readonly kind: 'closed' }
) & {
  /** Which members run Corral, and the key for session passwords. Defaults to a standalone server without a key. */
  readonly roster?: RosterView;
  /** True if the leader logs each resumed session, and answers its handshake right after that commit (writes/moves.ts). */
  readonly areMovesLogged?: boolean;
  /** The current epoch of a member. */
  readonly epoch?: number;
};
