// The one owner of this server's sessions. It outlives the roles, which decide when a session opens, moves or closes.
// The rest of the pipeline only reads them. The exception is the replicated state, to which applying a createSession or
// closeSession adds or removes a session.
//
// - A *global* session is known to all servers, and the leader expires it.
// - A *local* one exists on this server only, needs no transaction, and ends if the server gives up its clients.
//   Creating an ephemeral node upgrades it to a global one, or fails if upgrading is off.

import type { SessionId } from '@corral/protocol';
import { ChurnMap } from '../../base/churn-map.ts';
import { invariant } from '../../base/invariant.ts';
import type { Session, SessionTable } from '../../sessions/session-table.ts';
import type { Connection } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';

export class Sessions {
  readonly #ctx: Context;
  readonly #global: SessionTable;
  readonly #local: SessionTable;
  /** A session has at most one connection to this server. */
  readonly #connections = new ChurnMap<SessionId, Connection>();
  /** On a leader: the one server through which each session may write. Others get SessionMoved. */
  #owners = new Map<SessionId, number>();
  /** Notifies a learner that it no longer owns a session. */
  readonly #tellMoved: (session: SessionId, from: number) => void;

  /** `local` must be empty. The rest of the pipeline reads it as `ctx.locals`. */
  constructor(ctx: Context, local: SessionTable, tellMoved: (session: SessionId, from: number) => void) {
    this.#ctx = ctx;
    this.#global = ctx.state.sessions;
    this.#local = local;
    this.#tellMoved = tellMoved;
  }

  // Connections to this server.

  connectionOf(id: SessionId): Connection | undefined {
    return this.#connections.get(id);
  }

  /** Gives the connection a global session that has none here. A new session is provisional until it is committed. */
  connect(connection: Connection, id: SessionId, timeoutMs: number): Session {
    const session = this.#global.add(id, timeoutMs);
    this.#attach(connection, session);
    return session;
  }

  /** Gives a session to the connection that resumes it, and closes its older one. */
  takeOver(connection: Connection, session: Session): void {
    const older = this.#connections.get(session.id);
    if (older !== undefined && older !== connection) this.#ctx.disconnect(older);
    this.#attach(connection, session);
    if (older !== undefined)
      this.#ctx.host.note({ kind: 'sessionMoved', session: session.id, address: connection.address });
  }

  #attach(connection: Connection, session: Session): void {
    invariant(!this.#connections.has(session.id), 'a session has one connection at a time');
    connection.session = session;
    this.#connections.set(session.id, connection);
    this.#setOwner(session.id, this.#ctx.options.serverId);
  }

  /** Forgets a closed connection. The session keeps its owner until the client reconnects elsewhere. */
  detach(id: SessionId, connection: Connection): void {
    if (this.#connections.get(id) === connection) this.#connections.delete(id);
  }

  /** Closes the session's connection to this server, if it has one. The session stays alive. */
  disconnect(id: SessionId): void {
    const connection = this.#connections.get(id);
    if (connection !== undefined) this.#ctx.disconnect(connection);
  }

  /** Handles the leader's notice that a session has moved to another server. */
  movedAway(id: SessionId): void {
    const connection = this.#connections.get(id);
    if (connection !== undefined) connection.hasMoved = true;
  }

  // Owners.

  get owners(): ReadonlyMap<SessionId, number> {
    return this.#owners;
  }

  /** Begins a role. `inherited`: the previous leader's table, after a handover to this server. */
  resetOwners(inherited?: ReadonlyMap<SessionId, number>): void {
    this.#owners = new Map(inherited);
    for (const [id, connection] of [...this.#connections])
      if (!this.claim(id, this.#ctx.options.serverId)) this.#ctx.disconnect(connection);
  }

  /** A request never assigns an owner, because older releases keep stale connections across a handover. */
  owns(id: SessionId, server: number): boolean {
    return this.#owners.get(id) === server;
  }

  /** `server` has kept the session's connection from an earlier role. False if the session has moved since. */
  claim(id: SessionId, server: number): boolean {
    if (!this.#owners.has(id)) this.#owners.set(id, server);
    return this.owns(id, server);
  }

  /** On a leader: opens a session for the client of a learner. */
  openFor(learner: number, id: SessionId, timeoutMs: number): void {
    this.#global.add(id, timeoutMs);
    this.#setOwner(id, learner);
  }

  /** On a leader: the client has resumed its session at a learner. */
  moveTo(learner: number, id: SessionId): void {
    this.#setOwner(id, learner);
    this.#ctx.host.probe?.sessions?.moved(id, learner, this.#ctx.now);
    this.disconnect(id);
  }

  #setOwner(id: SessionId, server: number): void {
    const before = this.#owners.get(id);
    this.#owners.set(id, server);
    if (before !== undefined && before !== server && before !== this.#ctx.options.serverId) this.#tellMoved(id, before);
  }

  // Timeouts.

  /** Call with each input. */
  observe(now: number): void {
    this.#global.observe(now);
  }

  /** Restarts the timeout of a global session. Only on a leader does that matter. */
  touch(session: Session): void {
    this.#global.touch(session);
  }

  /** Records when the client of a global session was last heard, on a server that does not expire it. */
  heard(session: Session, at: number): void {
    session.touchedAt = at;
  }

  touchLocal(session: Session): void {
    this.#local.observe(this.#ctx.now);
    this.#local.touch(session);
  }

  /** Restarts all timeouts, because the clients could not reach this server. */
  touchAll(): void {
    for (const table of [this.#global, this.#local]) for (const session of table.values()) table.touch(session);
  }

  /** Restarts the timeout of a resumed session, with the length that its handshake has negotiated. */
  renew({ id, scope }: Session, timeoutMs: number): void {
    (scope === 'global' ? this.#global : this.#local).add(id, timeoutMs);
  }

  /** Begins a role that serves: restarts all timeouts, and forgets uncommitted creates and closes. */
  restart(): void {
    this.#global.restart();
    this.#local.restart();
  }

  // The end of a global session.

  /** On a leader: the next sessions that have timed out and may expire. They count as closing. */
  takeExpired(mayExpire: (session: Session) => boolean): Session[] {
    return this.#global.expire(this.#ctx.thresholds.expiredPerTurn, mayExpire);
  }

  /**
   * On a leader: call before a closeSession is proposed. Only the connection that has asked for it stays, because the
   * next leader may commit the close while this one still has its lease.
   */
  beginClose(session: Session, asker: Connection | undefined): void {
    session.closing = true;
    if (this.#connections.get(session.id) !== asker) this.disconnect(session.id);
  }

  /** Forgets a closed session and disconnects its client. */
  ended(id: SessionId): void {
    this.#owners.delete(id);
    this.disconnect(id);
  }

  /** The leader has rejected a createSession, so its provisional session goes. */
  rejected(id: SessionId): void {
    if (this.#global.get(id)?.persisted === false) this.#global.remove(id);
  }

  /** `owner`: the server that had the client. */
  reportExpiry({ id, touchedAt }: Session, owner: number | undefined): void {
    const { stats, host, audit, now } = this.#ctx;
    host.probe?.sessions?.expired(id, touchedAt, owner, now);
    stats.staleSessionsExpired++;
    host.note({ kind: 'sessionExpired', session: id });
    audit?.expired(id);
  }

  // Local sessions.

  openLocal(connection: Connection, id: SessionId, timeoutMs: number): void {
    invariant(connection.session === undefined, 'a connection has one session');
    this.#local.observe(this.#ctx.now);
    const session = this.#local.add(id, timeoutMs);
    session.persisted = true;
    this.#attach(connection, session);
  }

  /** Call before the createSession that makes a local session global is ordered. */
  beginUpgrade(session: Session): void {
    invariant(session.scope === 'local', 'only a local session can be upgraded to a global one');
    session.scope = 'upgrading';
  }

  /** On a leader: its prepare stage needs the global session at once. */
  upgradeNow(connection: Connection, session: Session): void {
    this.beginUpgrade(session);
    this.#local.remove(session.id);
    connection.session = this.#global.add(session.id, session.timeoutMs);
  }

  /** On a learner: the upgrade that `asker` has begun is applied. The client may have reconnected meanwhile. */
  upgraded(id: SessionId, asker: Connection, outcome: 'created' | 'rejected'): void {
    this.#local.remove(id);
    const connection = this.#connections.get(id) ?? asker;
    if (outcome === 'rejected') this.#ctx.disconnect(connection);
    else connection.session = this.#global.get(id);
  }

  expireLocals(): void {
    const { now, thresholds, options } = this.#ctx;
    this.#local.observe(now);
    for (const session of this.#local.expire(thresholds.expiredPerTurn)) {
      session.closing = false;
      if (session.scope !== 'local') continue; // being upgraded: expiry is now the leader's job
      this.reportExpiry(session, options.serverId);
      this.endLocal(session.id, 'expired');
    }
  }

  endLocal(id: SessionId, how: 'closed' | 'expired' | 'operator'): void {
    this.#ctx.host.probe?.sessions?.closedLocal(id, how);
    this.#local.remove(id);
    this.ended(id);
  }
}
