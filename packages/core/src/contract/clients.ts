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

/** On a leader: which learners may still answer the client of a session, so that it must not expire. */
export interface LearnerClaims {
  claim(sid: number, session: SessionId): void;
  /** Claims the sessions that a learner has owned since before a handover. */
  claimOwned(sid: number): void;
  release(sid: number, session: SessionId): void;
  /** A learner's connection has closed. It may not know that, and answer its clients up to the time `answersUntil`. */
  left(sid: number, answersUntil: number): void;
}

/** What a leader hears from its learners about their clients. */
export interface LeaderClients {
  readonly claims: LearnerClaims;
  /** Moves a session to a learner. False if the session has expired. */
  revalidate(learner: number, session: SessionId, timeoutMs: number): boolean;
  /** Call before a sync is answered: notifies the learner if it no longer owns the session. */
  tellIfMoved(learner: number, session: SessionId): void;
  /** Renews the timeout of a session that a learner has reported as active. */
  touched(session: SessionId): void;
}

/** `recovering`: the learner is current, but has not been so for long. It opens no new session. */
export type LagPosition = 'open' | 'behind' | 'recovering';

export interface KeptSession {
  readonly heardAt: number;
  /** True if a write of the session was in flight, whose outcome its client may want to read. */
  readonly wasWriting: boolean;
}

/** What a learner passes to its next role across a SNAP. */
export type KeptSessions = ReadonlyMap<SessionId, KeptSession>;

/** What a learner and its leader exchange about the learner's clients. */
export interface LearnerClients {
  /** The leader has answered the oldest REVALIDATE of a session. */
  revalidated(session: SessionId, isValid: boolean): void;
  /** The leader has answered the oldest sync. */
  synced(): void;
  /** The sessions that were heard since the last call. */
  takeTouched(): readonly (readonly [session: SessionId, timeoutMs: number])[];
  /** Starts to keep claims, and returns the first ones: the sessions that are connected already, and those `kept`. */
  beginClaims(kept: KeptSessions | undefined): readonly SessionId[];
  /** Stops answering the sessions that had been silent for their timeout by the time `at`, and returns them. */
  releaseSilent(at: number): readonly SessionId[];
  /** Stops answering the sessions that may have expired while this member had no lease for `ms`. */
  lapsed(ms: number): void;
  /** Decides which clients this learner takes. */
  lagsAs(position: LagPosition): void;
  /** The sessions that the leader knows this server to claim. */
  keptAlive(): KeptSessions;
}
