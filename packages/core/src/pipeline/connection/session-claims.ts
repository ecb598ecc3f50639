// On a leader: which learners may still answer the client of a session, so that it must not expire.
//
// A learner claims a session when it creates or resumes it, and releases it once it has not heard the client for the
// session's timeout (writes/own-claims.ts). Several may claim one session: the leader cannot tell which of two handshakes
// the client has given up.

import type { SessionId } from '@corral/protocol';
import { ChurnMap } from '../../base/churn-map.ts';
import type { LeasedMembers } from '../../contract/clients.ts';
import type { Session, SessionTable } from '../../sessions/session-table.ts';
import type { SessionOwners } from './session-owners.ts';

export class SessionClaims {
  readonly #members: LeasedMembers | undefined;
  readonly #sessions: SessionTable;
  readonly #holders: SessionOwners;
  readonly #byLearner = new Map<number, ChurnMap<SessionId, true>>();
  /** For the sessions that were claimed by a learner that has left: when its lease has ended. */
  readonly #answeredUntil = new ChurnMap<SessionId, number>();

  /** Without `members`, as on a standalone server, every session may expire. */
  constructor(sessions: SessionTable, holders: SessionOwners, members: LeasedMembers | undefined) {
    this.#sessions = sessions;
    this.#holders = holders;
    this.#members = members;
  }

  claim(sid: number, session: SessionId): void {
    if (this.#members === undefined || this.#sessions.get(session) === undefined) return;
    let claimed = this.#byLearner.get(sid);
    if (claimed === undefined) this.#byLearner.set(sid, (claimed = new ChurnMap()));
    claimed.set(session, true);
    this.#holders.claim(session, sid);
  }

  /** Claims the sessions that a learner has owned since before a handover. */
  claimOwned(sid: number): void {
    for (const [session, owner] of this.#holders.owners) if (owner === sid) this.claim(sid, session);
  }

  release(sid: number, session: SessionId): void {
    this.#byLearner.get(sid)?.delete(session);
  }

  /** A learner's connection has closed. It may not know that, and answer its clients up to the time `answersUntil`. */
  left(sid: number, answersUntil: number): void {
    for (const session of this.#byLearner.get(sid)?.keys() ?? [])
      this.#answeredUntil.set(session, Math.max(answersUntil, this.#answeredUntil.get(session) ?? -Infinity));
    this.#byLearner.delete(sid);
  }

  ended(session: SessionId): void {
    for (const claimed of this.#byLearner.values()) claimed.delete(session);
    this.#answeredUntil.delete(session);
  }

  /** True if no learner can have answered the client within the session's timeout. */
  mayExpire({ id, timeoutMs, touchedAt, isInherited }: Session, now: number): boolean {
    const members = this.#members;
    if (members === undefined) return true;
    let answeredUntil = Math.max(
      this.#answeredUntil.get(id) ?? -Infinity,
      isInherited ? members.earlierEnd : -Infinity,
    );
    for (const [sid, claimed] of this.#byLearner)
      if (claimed.has(id)) answeredUntil = Math.max(answeredUntil, members.answersUntil(sid, touchedAt + timeoutMs));
    return now >= answeredUntil + timeoutMs;
  }
}
