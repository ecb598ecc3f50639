// What Zab and the request pipeline ask of each other on behalf of clients. Neither imports the other: the engine hands
// each of them the other's side.

import type { ForwardedRequest, SessionId } from '@corral/protocol';

/** Requests from a learner's pipeline to the leader. */
export interface LeaderAccess {
  /** True if the leader has announced that it accepts ClickHouse Keeper's writes. */
  readonly acceptsKeeperWrites?: boolean;
  /** Sends a request to the leader. Its body and the identities are valid only during the call. */
  forward(request: ForwardedRequest, identities: Identities): void;
  revalidate(session: SessionId, timeoutMs: number): void;
}

/** A connection's identities in wire format; null for the server's own requests. */
export type Identities = readonly { readonly scheme: string | null; readonly id: string | null }[] | null;

/** What a leader knows about the members that may still answer clients. */
export interface LeasedMembers {
  /** The time up to which members may answer under an earlier leader. */
  readonly earlierEnd: number;
  /** The time up to which a learner may answer a session that it has claimed, and whose timeout ends at `dueAt`. */
  answersUntil(sid: number, dueAt: number): number;
}
