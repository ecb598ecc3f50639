// Treats the input of three kinds of connections as bulk work: those that resume a session, which come in thousands,
// those whose last request was expensive, and those that pile up watches. To the core, the delay is that of a slower
// network.

import type { TimeShare } from '@corral/platform';
import { joined } from './client.ts';
import type { Client } from './client.ts';

export interface Requests {
  /** Handles bytes[start, end), and returns the cost in the core's work units. */
  received(link: Client['link'], bytes: Uint8Array, start: number, end: number, isBulk: boolean): number;
  /** Grows by at least one for each watch that the connection asks for, unless it renews one that has fired. */
  newWatches(link: Client['link']): number;
}

/** About 2 ms, as for a list of 20,000 children. */
const expensiveUnits = 100_000;
/** More input is a pipeline, whose cost the core's work budget bounds. */
const requestBytesMax = 1024;
/** A pipeline with this many new watches fills a cache, or leaks. */
const newWatchesMin = 32;
/** More input is handled at once, so that the core's memory limits and back pressure apply. */
const heldBytesMax = 16 << 10;
const sessionIdAt = 20;

function resumesSession(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start + sessionIdAt; at < Math.min(end, start + sessionIdAt + 8); at++)
    if (bytes[at] !== 0) return true;
  return false;
}

export class FairReads {
  readonly #requests: Requests;
  readonly #share: Pick<TimeShare, 'slice'>;
  /** By connection id: how the next input is treated. */
  readonly #next: ('handshake' | 'ordinary' | 'bulk')[] = [];
  readonly #held = new Map<Client, Uint8Array>();

  constructor(requests: Requests, share: Pick<TimeShare, 'slice'>) {
    this.#requests = requests;
    this.#share = share;
  }

  opened({ link }: Client): void {
    this.#next[link.id] = 'handshake';
  }

  received(client: Client, bytes: Uint8Array, start: number, end: number): void {
    const next = this.#next[client.link.id];
    const isOrdinary =
      next === 'ordinary' || (next === 'handshake' && !this.#held.has(client) && !resumesSession(bytes, start, end));
    if (isOrdinary) return this.#handle(client, bytes, start, end, false);
    const earlier = this.#held.get(client) ?? new Uint8Array(0);
    const held = joined(earlier, bytes.subarray(start, end));
    this.#held.set(client, held);
    if (held.length > heldBytesMax) this.release(client);
    else if (earlier.length === 0) void this.#share.slice('requests').then(() => this.release(client));
  }

  /** Handles the held input now. Call it before the core learns that the connection is closed. */
  release(client: Client): void {
    const held = this.#held.get(client);
    if (held === undefined) return;
    this.#held.delete(client);
    const wasHandshake = this.#next[client.link.id] === 'handshake';
    this.#handle(client, held, 0, held.length, true);
    // The client restores its watches next.
    if (wasHandshake) this.#next[client.link.id] = 'bulk';
  }

  #handle({ link }: Client, bytes: Uint8Array, start: number, end: number, isBulk: boolean): void {
    const requests = this.#requests;
    const isPipeline = end - start > requestBytesMax;
    const watchesBefore = isPipeline ? requests.newWatches(link) : 0;
    const units = requests.received(link, bytes, start, end, isBulk);
    const isHeavy = isPipeline ? requests.newWatches(link) - watchesBefore >= newWatchesMin : units >= expensiveUnits;
    this.#next[link.id] = isHeavy ? 'bulk' : 'ordinary';
  }
}
