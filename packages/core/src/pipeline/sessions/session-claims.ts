// On a leader: which learners may still answer the client of a session, so that it must not expire.
//
// A learner claims a session when it creates or resumes it, and releases it once it has not heard the client for the
// session's timeout (own-claims.ts). Several may claim one session: the leader cannot tell which of two handshakes
// the client has given up.

import type { SessionId } from '@corral/protocol';
import { ChurnMap } from '../../base/churn-map.ts';
import type { LearnerClaims, LeasedMembers } from '../../contract/clients.ts';
import type { Session, SessionView } from '../../sessions/session-table.ts';
import type { Sessions } from './sessions.ts';

export class SessionClaims implements LearnerClaims {
  readonly #members: LeasedMembers | undefined;
  readonly #table: SessionView;
  readonly #sessions: Sessions;
  readonly #byLearner = new Map<number, ChurnMap<SessionId, true>>();
  /** For the sessions that were claimed by a learner that has left: when its lease has ended. */
  readonly #answeredUntil = new ChurnMap<SessionId, number>();

  /** Without `members`, as on a standalone server, every session may expire. */
  constructor(table: SessionView, sessions: Sessions, members: LeasedMembers | undefined) {
    this.#table = table;
    this.#sessions = sessions;
    this.#members = members;
  }

  claim(sid: number, session: SessionId): void {
    if (this.#members === undefined || this.#table.get(session) === undefined) return;
    let claimed = this.#byLearner.get(sid);
    if (claimed === undefined) this.#byLearner.set(sid, (claimed = new ChurnMap()));
    claimed.set(session, true);
    this.#sessions.claim(session, sid);
  }

  claimOwned(sid: number): void {
    for (const [session, owner] of this.#sessions.owners) if (owner === sid) this.claim(sid, session);
  }

  release(sid: number, session: SessionId): void {
    this.#byLearner.get(sid)?.delete(session);
  }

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
