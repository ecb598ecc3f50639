// Global sessions that this leader closed recently. With local sessions enabled, a leader accepts writes from unknown
// sessions, and must not mistake a late write of a closed session for one of those.

import type { SessionId } from '@corral/protocol';

/**
 * Minimum number of closed sessions remembered. A write is late by at most syncLimit, after which its learner is
 * dropped.
 */
export const endedSessionsMin = 100_000;

export class EndedSessions {
  #recent = new Set<SessionId>();
  #older = new Set<SessionId>();

  add(id: SessionId): void {
    if (this.#recent.size === endedSessionsMin) [this.#older, this.#recent] = [this.#recent, new Set()];
    this.#recent.add(id);
  }

  has(id: SessionId): boolean {
    return this.#recent.has(id) || this.#older.has(id);
  }
}
