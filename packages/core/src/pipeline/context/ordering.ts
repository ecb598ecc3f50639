// Where writes go to be ordered, by the role of this server: proposed here when it leads (or is alone), sent to the leader
// when it learns, refused when it has none.

import type { EnsembleConfig, ForwardedRequest, SessionId, Zxid } from '@corral/protocol';
import type { Txn, TxnHeader } from '../../log/txn.ts';
import type { DigestHalves } from '@corral/protocol';
import type { Identity } from '../../acl/schemes.ts';
import type { RosterView } from '../../sessions/passwords.ts';

export interface Leading {
  readonly kind: 'leading';
  /** Zxid before the first proposal. */
  readonly lastZxid: Zxid;
  /** Orders for the others and has no clients of its own (leaderServes=no): whoever greets is turned away. */
  readonly turnsClientsAway?: boolean;
  /** `digest`: of the tree behind this transaction. Returns how many bytes it takes. */
  propose(header: TxnHeader, txn: Txn, digest: DigestHalves | undefined): number;
  /**
   * Calls back once a majority has confirmed that this server still leads and all it proposed is decided. Missing where
   * there is nobody to ask.
   */
  confirm?(done: () => void): void;
  /** Tells the learner `from` that the session has moved away, ahead of all later proposals. */
  moved?(session: SessionId, from: number): void;
  /** Result of a reconfiguration, with the version `zxid`, or the error code that refuses it. */
  plan?(request: ReconfigurationRequest, zxid: Zxid): EnsembleConfig | number;
  /** The proposal `zxid` was a reconfiguration to this. */
  reconfigure?(zxid: Zxid, config: EnsembleConfig): void;
}

export interface ReconfigurationRequest {
  readonly joining: string | null;
  readonly leaving: string | null;
  readonly newMembers: string | null;
  /** Version the change starts from; -1 for any. */
  readonly version: bigint;
}

/** Requests of a learner to its leader. */
export interface LeaderAccess {
  /** The request's body and the identities are only borrowed. */
  forward(request: ForwardedRequest, identities: readonly Identity[] | null): void;
  revalidate(session: SessionId, timeoutMs: number): void;
}

export interface Learning {
  readonly kind: 'learning';
  readonly leader: LeaderAccess;
}

/** readOnly: no leader, clients that can live with that may read. closed: nobody is served. */
export type Ordering = (Leading | Learning | { readonly kind: 'readOnly' } | { readonly kind: 'closed' }) & {
  /** The servers that take part; by default this one alone, without a key. */
  readonly roster?: RosterView;
  /** The current epoch of a member. */
  readonly epoch?: number;
};
