// The sessions of the HTTP API: one per recently used set of identities.

import { ProblemError } from '@corral/api';
import type { ClientOrigin } from '@corral/core';
import { forPipeline } from '../web/credentials.ts';
import { Session } from './session.ts';
import type { SessionParts } from './session.ts';

export const sessionsMax = 128;

export class SessionPool {
  readonly #parts: SessionParts;
  /** The open API sessions by their identities, least recently used first. */
  readonly #sessions = new Map<string, Session>();
  #isClosed = false;

  constructor(parts: SessionParts) {
    this.#parts = parts;
  }

  /** Returns the caller's pooled session. Throws ProblemError if the server is stopping or all sessions are busy. */
  of({ address, identities, isSecure }: ClientOrigin): Session {
    if (this.#isClosed) throw new ProblemError('Unavailable', 'the server is stopping');
    const key = JSON.stringify([address, isSecure, identities]);
    const session =
      this.#sessions.get(key) ?? this.#open(key, { address, identities: identities.map(forPipeline), isSecure });
    this.#sessions.delete(key);
    this.#sessions.set(key, session);
    return session;
  }

  #open(key: string, origin: ClientOrigin): Session {
    if (this.#sessions.size >= sessionsMax) {
      const oldest = [...this.#sessions.values()].find(({ isIdle }) => isIdle);
      if (oldest === undefined)
        throw new ProblemError(
          'TooManyRequests',
          `all ${sessionsMax} API sessions are in use by other callers; try again`,
        );
      oldest.close();
    }
    return new Session(this.#parts, { ...origin, name: 'http-api' }, () => this.#sessions.delete(key));
  }

  close(): void {
    this.#isClosed = true;
    for (const session of this.#sessions.values()) session.close();
  }
}
