// Which clients a learner takes while it lags (zab/learning/lag.ts). It cannot know who has another server to go to. So it
// sends all of them away once, and keeps the sessions of those that come back.

import type { SessionId } from '@corral/protocol';
import type { KeptSession, KeptSessions, LagPosition } from '../../contract/clients.ts';
import type { Context } from '../context/context.ts';
import { refuseClient } from '../context/reply.ts';
import type { OwnClaims } from './own-claims.ts';
import type { Sessions } from './sessions.ts';

export class LagGate {
  readonly #ctx: Context;
  readonly #sessions: Sessions;
  readonly #claims: OwnClaims;
  readonly #isWriting: (session: SessionId) => boolean;
  #position: LagPosition = 'open';
  /** While behind: the sessions that were sent away, and that this server has kept alive ever since. */
  readonly #sentAway = new Set<SessionId>();
  /** While behind: all sessions that were sent away or refused. */
  readonly #warned = new Set<SessionId>();
  /** The sessions that were disconnected for a SNAP, and that this server has claimed ever since. */
  readonly #returning = new Map<SessionId, KeptSession>();
  /** A client that is back earlier may have picked this server again by chance, and should try its others. */
  #takesBackAt = 0;

  constructor(ctx: Context, sessions: Sessions, claims: OwnClaims, isWriting: (session: SessionId) => boolean) {
    this.#isWriting = isWriting;
    this.#ctx = ctx;
    this.#sessions = sessions;
    this.#claims = claims;
  }

  get opensSessions(): boolean {
    return this.#position === 'open';
  }

  set(position: LagPosition): void {
    if (position === this.#position) return;
    this.#position = position;
    this.#sentAway.clear();
    this.#warned.clear();
    if (position === 'behind') this.#sendAway();
  }

  #sendAway(): void {
    this.#takesBackAt = this.#ctx.now + this.#ctx.options.tickMs / 2;
    for (const connection of this.#ctx.connections.values()) {
      const { session, state } = connection;
      // A local session cannot move. A connection without a handshake may be about to send a four-letter word.
      if (state === 'greeting' || (session !== undefined && session.scope !== 'global')) continue;
      // A client that awaits the leader's word would have to wait even longer after its next attempt.
      if (connection.isRevalidating) continue;
      if (session?.persisted === true && state === 'open') {
        this.#sentAway.add(session.id);
        this.#warned.add(session.id);
      }
      refuseClient(this.#ctx, connection, 'behind');
    }
  }

  /** The sessions that the leader knows this server to claim. */
  keptAlive(): KeptSessions {
    const connected = [...this.#ctx.connections.values()].flatMap(
      ({ session, isOpen }) => (isOpen && session?.id) || [],
    );
    const kept = new Map<SessionId, KeptSession>();
    for (const id of [...connected, ...this.#sentAway]) {
      const session = this.#ctx.sessions.get(id);
      if (session?.persisted !== true || !this.#claims.has(id)) continue;
      kept.set(id, { heardAt: session.touchedAt, wasWriting: this.#isWriting(id) });
    }
    return kept;
  }

  /** Goes on claiming what `keptAlive` returned in the previous role. The writes may fill the link again at once. */
  expectBack(kept: KeptSessions): void {
    for (const [id, one] of kept) {
      const session = this.#ctx.sessions.get(id);
      // A connection that was kept has its claim already.
      if (session === undefined || this.#claims.has(id)) continue;
      this.#sessions.heard(session, one.heardAt);
      this.#claims.add(id, session.timeoutMs, one.heardAt);
      this.#returning.set(id, one);
    }
  }

  /**
   * How to answer a client that resumes a session. The leader's word would come behind the backlog, perhaps after the
   * session's timeout. It is not needed for a session that would still be answered if its connection had stayed open.
   */
  resume(id: SessionId): 'refuse' | 'afterLeader' | 'handshakeAtOnce' | 'atOnce' {
    const returning = this.#claims.has(id) ? this.#returning.get(id) : undefined;
    if (returning?.wasWriting === true && !this.#sentAway.has(id)) return 'handshakeAtOnce';
    this.#returning.delete(id);
    if (returning?.wasWriting === false) return 'atOnce';
    if (this.#position !== 'behind') return 'afterLeader';
    if (this.#sentAway.has(id) && this.#isKeptAlive(id)) return this.#ctx.now < this.#takesBackAt ? 'refuse' : 'atOnce';
    this.#sentAway.delete(id);
    if (this.#warned.has(id)) return 'afterLeader';
    if (this.#ctx.sessions.get(id) !== undefined) this.#warned.add(id);
    return 'refuse';
  }

  /** A leader that knows no claims expires a session by its reports, of which the next may take a tick. */
  #isKeptAlive(id: SessionId): boolean {
    const { sessions, now, options } = this.#ctx;
    const session = sessions.get(id);
    if (session === undefined || !this.#claims.mayAnswer(id)) return false;
    return this.#claims.has(id) || now - session.touchedAt < session.timeoutMs - options.tickMs;
  }
}
