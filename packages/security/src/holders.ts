// Ends the open connections and logins of revoked certificates and removed users. Nothing else ends one: an expiry, a
// new password and a dropped CA are steps of an ordinary rotation, during which a client may be unable to come back.

import type { Identity } from '@corral/core';
import type { Logger } from '@corral/platform';
import type { Chain } from './chains.ts';

/** A connection or a browser's login, and what it was admitted with. */
export interface Holder {
  readonly chain?: Chain | undefined;
  readonly users: readonly string[];
  end(): void;
}

export const saslUsersOf = (identities: readonly Identity[]): string[] =>
  identities.filter(({ scheme }) => scheme === 'sasl').map(({ id }) => id);

/** The holders on one side: the clients, or the members. */
export class Holders {
  readonly #revokes: (chain: Chain) => boolean;
  readonly #places = new Map<string, () => Iterable<Holder>>();

  constructor(revokes: (chain: Chain) => boolean) {
    this.#revokes = revokes;
  }

  /** `list` is called only after a reload, so a connection costs nothing before. `place` is for the log. */
  track(place: string, list: () => Iterable<Holder>): void {
    this.#places.set(place, list);
  }

  /** Ends those whose certificate is revoked, or whose user is among `removed`. */
  review(removed: ReadonlySet<string>, logger: Logger): void {
    for (const [place, list] of this.#places) {
      const counts = new Map<string, number>();
      for (const holder of Array.from(list())) {
        const reason = this.#reasonToEnd(holder, removed);
        if (reason === undefined) continue;
        holder.end();
        counts.set(reason, (counts.get(reason) ?? 0) + 1);
      }
      for (const [reason, count] of counts) logger.warn({ count }, `${place}: disconnected, because ${reason}`);
    }
  }

  #reasonToEnd({ chain, users }: Holder, removed: ReadonlySet<string>): string | undefined {
    if (chain !== undefined && this.#revokes(chain)) return `the certificate ${chain.subject} is revoked`;
    const user = users.find((name) => removed.has(name));
    return user === undefined ? undefined : `the user ${user} was removed`;
  }
}
