// Announces the expiry of clients' certificates. A client may stay connected for months, and would otherwise learn of
// it only when it cannot reconnect.

import type { Logger } from '@corral/platform';
import { warningDays } from './expiry.ts';
import { describeExpiry } from './tls-context.ts';

const dayMs = 86_400_000;
/** A CA may give every pod a certificate of its own. */
const linesPerDayMax = 100;

interface Connection {
  readonly address: string;
}

interface Shown {
  readonly subject: string;
  /** In milliseconds since 1970. */
  readonly expiresAt: number;
}

export class ClientCertificates {
  readonly #connected = new Map<Connection, Shown>();
  readonly #loggedToday = new Set<string>();
  #logger: Logger | undefined;

  opened(connection: Connection, { subject, expiresAt }: Partial<Shown>): void {
    if (subject === undefined || expiresAt === undefined) return;
    this.#connected.set(connection, { subject, expiresAt });
    this.#check(connection, { subject, expiresAt });
  }

  closed(connection: Connection): void {
    this.#connected.delete(connection);
  }

  /** Whole days until the first certificate of a connected client expires; undefined if none has shown one. */
  daysLeft(): number | undefined {
    let first = Infinity;
    for (const { expiresAt } of this.#connected.values()) first = Math.min(first, expiresAt);
    return first === Infinity ? undefined : Math.floor((first - Date.now()) / dayMs);
  }

  /** From now on, logs each subject whose certificate is about to expire once a day. The caller clears the timer. */
  start(logger: Logger): NodeJS.Timeout {
    this.#logger = logger;
    const beginDay = (): void => {
      this.#loggedToday.clear();
      for (const [connection, shown] of this.#connected) this.#check(connection, shown);
    };
    beginDay();
    return setInterval(beginDay, dayMs);
  }

  #check({ address }: Connection, { subject, expiresAt }: Shown): void {
    const now = Date.now();
    if (expiresAt - now >= warningDays * dayMs) return;
    if (this.#loggedToday.has(subject) || this.#loggedToday.size === linesPerDayMax) return;
    this.#loggedToday.add(subject);
    this.#logger?.warn({ address }, describeExpiry({ what: `the client certificate ${subject}`, at: expiresAt }, now));
    if (this.#loggedToday.size === linesPerDayMax)
      this.#logger?.warn({}, `${linesPerDayMax} client certificates are about to expire; no more are logged today`);
  }
}
