// Global sessions that this leader closed recently. With local sessions enabled, a leader accepts writes from unknown
// sessions, and must not mistake a late write of a closed session for one of those.

import type { SessionId } from '@corral/protocol';
import type { ReplicaOptions } from '../../contract/options.ts';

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

  /** An unknown session may be a local session of another server, which can write but cannot own ephemerals. */
  mayBeLocal(id: SessionId, { localSessionsEnabled, serverId }: ReplicaOptions): boolean {
    if (localSessionsEnabled !== true || this.has(id)) return false;
    return BigInt.asUintN(8, id >> 56n) !== BigInt.asUintN(8, BigInt(serverId));
  }

  has(id: SessionId): boolean {
    return this.#recent.has(id) || this.#older.has(id);
  }
}
