// Activity statistics of one connection of a session. A request only updates a few numbers. All times are monotonic.

import type { Visit } from '@corral/api';
import { shownIdentity } from '@corral/core';
import type { Connection, Identity, Moment, ReplicaOptions } from '@corral/core';
import { opcodes } from '@corral/protocol';
import type { Outages } from './outages.ts';

/** Maximum identities recorded per connection, since a client can add any number of them. */
const identitiesMax = 4;
const nameMax = 128;

/** Identities as `scheme:id`, without the address, passwords or their hashes. */
export function identityNames(identities: readonly Identity[], digest: ReplicaOptions['digest']): string[] {
  const shown = identities.filter(({ scheme }) => scheme !== 'ip').slice(0, identitiesMax);
  return shown.map((identity) => {
    const { scheme, id } = shownIdentity(identity, digest);
    // Copy the truncated identity, because a string slice would keep the whole original in memory.
    return Buffer.from(`${scheme}:${id}`.slice(0, nameMax)).toString();
  });
}

export class ConnectionRecord {
  /** The live connection; cleared when it ends, so that this record does not keep its buffers in memory. */
  connection: Connection | undefined;
  readonly address: string;
  readonly from: number;
  #to: number | undefined;
  #closedBy: Visit['closedBy'] = null;
  #requests = 0;
  #heartbeats = 0;
  /** Time of the client's last message. Starts at 0, because V8 boxes fractions in a field that was once undefined. */
  #lastHeardAt = 0;
  #clientSilenceMs = 0;
  #clientSilenceEndedAt = 0;
  #serverSilenceMs = 0;
  #queueWaitMs = 0;
  #unansweredMs = 0;
  #names: string[] = [];
  /** The identity list from which `#names` was computed. A connection replaces its list instead of mutating it. */
  #named: readonly Identity[] | undefined;
  readonly #outages: Outages;
  readonly #digest: ReplicaOptions['digest'];

  constructor(
    connection: Connection,
    address: string,
    now: number,
    outages: Outages,
    digest: ReplicaOptions['digest'],
  ) {
    this.connection = connection;
    this.address = address;
    this.from = this.#lastHeardAt = this.#clientSilenceEndedAt = now;
    this.#outages = outages;
    this.#digest = digest;
  }

  /** Pipelined requests share a timestamp, so only the first of them updates the idle times. */
  received(opcode: number, clock: Pick<Moment, 'now'>, times: number): void {
    if (opcode === opcodes.ping) this.#heartbeats++;
    else this.#requests += times;
    if (clock.now !== this.#lastHeardAt) this.#recordActivity(clock);
  }

  #recordActivity({ now }: Pick<Moment, 'now'>): void {
    const { stalledAt } = this.connection!;
    const queuedMs = stalledAt === undefined ? 0 : now - stalledAt;
    if (now - this.#lastHeardAt > this.#clientSilenceMs) this.#measureSilence(now - queuedMs);
    if (queuedMs > this.#queueWaitMs) this.#queueWaitMs = queuedMs;
    this.#lastHeardAt = now;
  }

  answered(ms: number): void {
    if (ms > this.#serverSilenceMs) this.#serverSilenceMs = ms;
  }

  close(by: NonNullable<Visit['closedBy']>, now: number): void {
    this.#measure(now);
    this.#names = this.identities;
    this.#to = now;
    this.#closedBy = by;
    this.connection = this.#named = undefined;
  }

  get lastHeardAt(): number {
    return this.#lastHeardAt;
  }

  /** The connection's identities as `scheme:id`, without passwords or their hashes. */
  get identities(): string[] {
    const { identities } = this.connection ?? {};
    if (identities === undefined || identities === this.#named) return this.#names;
    this.#named = identities;
    return (this.#names = identityNames(identities, this.#digest));
  }

  /** Summarizes the connection for the API. `wallOf` converts a monotonic time to milliseconds since 1970. */
  report(now: number, wallOf: (time: number) => number): Visit {
    this.#measure(now);
    return {
      address: this.address,
      identities: this.identities,
      from: wallOf(this.from),
      to: this.#to === undefined ? null : wallOf(this.#to),
      closedBy: this.#closedBy,
      requests: this.#requests,
      heartbeats: this.#heartbeats,
      lastHeardAt: wallOf(this.#lastHeardAt),
      clientSilenceMs: Math.round(this.#clientSilenceMs),
      clientSilenceEndedAt: wallOf(this.#clientSilenceEndedAt),
      serverSilenceMs: Math.round(this.#serverSilenceMs),
      queueWaitMs: Math.round(this.#queueWaitMs),
      unansweredMs: Math.round(this.#unansweredMs),
    };
  }

  /** Updates the silence and wait times to include the periods that are still ongoing. */
  #measure(now: number): void {
    if (this.connection === undefined) return;
    const { stalledAt = now, waiting } = this.connection;
    const head = waiting.at(0);
    const request = head?.kind === 'sync' ? head.frame : head;
    const receivedAt = request !== undefined && 'receivedAt' in request ? request.receivedAt : now;
    this.#measureSilence(stalledAt);
    this.#queueWaitMs = Math.max(this.#queueWaitMs, now - stalledAt);
    this.#unansweredMs = now - Math.min(stalledAt, receivedAt);
    this.answered(this.#unansweredMs);
  }

  /** Measures how long the client has been silent, excluding the time that this server's event loop was stalled. */
  #measureSilence(until: number): void {
    const stalledMs = this.#outages.stalledMs(this.#lastHeardAt, until);
    this.answered(stalledMs);
    const silentMs = until - this.#lastHeardAt - stalledMs;
    if (silentMs <= this.#clientSilenceMs) return;
    this.#clientSilenceMs = silentMs;
    this.#clientSilenceEndedAt = until;
  }
}
