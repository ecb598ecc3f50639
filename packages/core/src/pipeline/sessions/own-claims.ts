// On a learner with a lease: the sessions that it has claimed, and that the leader therefore does not expire
// (session-claims.ts). A learner that lags has not applied a session's close yet, so it must stop answering
// the client before it releases the session.

import type { SessionId } from '@corral/protocol';
import { ChurnMap } from '../../base/churn-map.ts';
import type { Context } from '../context/context.ts';
import { refuseClient } from '../context/reply.ts';
import type { Sessions } from './sessions.ts';

interface Claim {
  readonly timeoutMs: number;
  /** The session is not silent before this time. A request only moves `Session.touchedAt`, which is cheaper. */
  dueAt: number;
  /** The leader may have ignored this claim. It is still released only when it is due. */
  hasLapsed: boolean;
}

export class OwnClaims {
  readonly #ctx: Context;
  readonly #sessions: Sessions;
  readonly #claims = new ChurnMap<SessionId, Claim>();
  /** False under a leader that grants no leases. */
  #isActive = false;

  constructor(ctx: Context, sessions: Sessions) {
    this.#ctx = ctx;
    this.#sessions = sessions;
  }

  /** Claims the sessions of the connections that were kept from an earlier role. */
  begin(): void {
    this.#isActive = true;
    for (const { session, state } of this.#ctx.connections.values())
      if (session?.scope === 'global' && state !== 'gone') this.add(session.id, session.timeoutMs);
  }

  get all(): SessionId[] {
    return [...this.#claims.keys()];
  }

  /** Call with each createSession and REVALIDATE, which the leader takes as a claim. */
  add(session: SessionId, timeoutMs: number, heardAt = this.#ctx.now): void {
    if (this.#isActive) this.#claims.set(session, { timeoutMs, dueAt: heardAt + timeoutMs, hasLapsed: false });
  }

  has(session: SessionId): boolean {
    return this.#claims.get(session)?.hasLapsed === false;
  }

  /** False once the leader may have expired the session without this member's knowledge. */
  mayAnswer(session: SessionId): boolean {
    return !this.#isActive || this.has(session);
  }

  ended(session: SessionId): void {
    this.#claims.delete(session);
  }

  /** Releases the sessions that had been silent for their timeout by the time `at`, and closes their connections. */
  releaseSilent(at: number): SessionId[] {
    const released: SessionId[] = [];
    // This runs with each renewal of the lease, and `for` would make garbage for each session.
    this.#claims.forEach((claim, id) => {
      if (claim.dueAt > at) return;
      claim.dueAt = (this.#ctx.sessions.get(id)?.touchedAt ?? -Infinity) + claim.timeoutMs;
      if (claim.dueAt > at) return;
      const connection = this.#sessions.connectionOf(id);
      if (connection !== undefined) refuseClient(this.#ctx, connection, 'silent', { timeoutMs: claim.timeoutMs });
      released.push(id);
    });
    for (const id of released) this.#claims.delete(id);
    return released;
  }

  /** Stops answering the sessions that may have expired while this member had no lease for `ms`. */
  lapsed(ms: number): void {
    for (const [id, claim] of this.#claims) {
      if (claim.timeoutMs > ms) continue;
      claim.hasLapsed = true;
      this.#sessions.disconnect(id);
    }
  }
}
