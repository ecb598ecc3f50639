// Where the clients of sessions are: on which connection of this server, and, as far as a leader knows, at which server of
// the ensemble. A session has one owner at a time: requests that come from anywhere else are refused.

import type { SessionId } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { Connection } from './connection.ts';

export class SessionOwners {
  readonly #self: number;
  readonly #connections = new Map<SessionId, Connection>();
  readonly #owners: Map<SessionId, number>;
  readonly #isSuccessor: boolean;

  readonly #hangUp: (connection: Connection) => void;
  /** Tells a learner that it no longer owns a session. */
  readonly #moved: (session: SessionId, from: number) => void;

  /** `owners`: what the leader before knew, if it has handed over to this server. */
  constructor(
    self: number,
    hangUp: (connection: Connection) => void,
    moved: (session: SessionId, from: number) => void,
    owners?: ReadonlyMap<SessionId, number>,
  ) {
    this.#self = self;
    this.#hangUp = hangUp;
    this.#moved = moved;
    this.#owners = new Map(owners);
    this.#isSuccessor = owners !== undefined;
  }

  /** Server number by session. */
  get owners(): ReadonlyMap<SessionId, number> {
    return this.#owners;
  }

  /** The connection of this server that holds a session. */
  get(session: SessionId): Connection | undefined {
    return this.#connections.get(session);
  }

  attach(session: SessionId, connection: Connection): void {
    invariant(!this.#connections.has(session), 'a session has one connection at a time');
    this.#connections.set(session, connection);
    this.move(session, this.#self);
  }

  /** Goes on with a connection of the role before; false when its client has been somewhere else since. */
  keep(session: SessionId, connection: Connection): boolean {
    if (this.#isSuccessor && !this.claim(session, this.#self)) return false;
    this.#connections.set(session, connection);
    return true;
  }

  /** The connection is gone; the session keeps its owner until it turns up elsewhere. */
  detach(session: SessionId, connection: Connection): void {
    if (this.#connections.get(session) === connection) this.#connections.delete(session);
  }

  /**
   * Whether a request that came through `server` comes from the owner. Only a handshake makes an owner: learners keep their
   * connections, stale ones included, even if the successor has lost the list of owners.
   */
  claim(session: SessionId, server: number): boolean {
    return this.#owners.get(session) === server;
  }

  /** The client has moved to another server. */
  move(session: SessionId, server: number): void {
    const before = this.#owners.get(session);
    this.#owners.set(session, server);
    if (before !== undefined && before !== server && before !== this.#self) this.#moved(session, before);
  }

  /** The session is over, and with it the connection of its client. */
  ended(session: SessionId): void {
    this.#owners.delete(session);
    const holder = this.#connections.get(session);
    if (holder !== undefined) this.#hangUp(holder);
  }
}
