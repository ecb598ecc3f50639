// Bounds the memory held for clients: incomplete requests and unread replies. One connection holds a few megabytes at
// most, but many together could exhaust the memory. Above the total limit, the largest consumer is disconnected. Its
// session stays alive.

import { invariant } from '../../base/invariant.ts';
import type { ReplicaOptions } from '../../contract/options.ts';
import type { ClientRefusalFacts } from '../../contract/probe.ts';
import type { Connection } from './connection.ts';

/** The sizing guide's figure for an idle session with its connection. */
export const connectionBytes = 10_000;

const noLimit = 0;

const exceeds = (bytes: number, limit = noLimit): boolean => limit !== noLimit && bytes > limit;

/** Bytes per connection, ordered by how long each has held any. `total` is their sum. */
class ByteCounts {
  readonly byConnection = new Map<Connection, number>();
  total = 0;

  of(connection: Connection): number {
    return this.byConnection.get(connection) ?? 0;
  }

  set(connection: Connection, bytes: number): void {
    const before = this.of(connection);
    if (before === bytes) return;
    this.total += bytes - before;
    if (bytes === 0) this.byConnection.delete(connection);
    else this.byConnection.set(connection, bytes);
    invariant(this.byConnection.size > 0 || this.total === 0, 'no memory is charged once no connection holds any');
  }
}

interface Eviction {
  readonly connection: Connection;
  readonly facts: ClientRefusalFacts;
}

type MemoryLimits = Pick<ReplicaOptions, 'inputTotalBytesMax' | 'outputBytesMax' | 'outputTotalBytesMax'>;

/** The share of the limit on all output that queued reads may reserve. They may all be answered in one step. */
const reservedShareMax = 1 / 16;

/** Input that waits for a budget has its own memory, of this size in relation to the limit on all other input. */
const heldShareMax = 1 / 2;

/** The rest of that memory takes what all sockets deliver before they are paused. */
const freelyHeldShare = 3 / 4;

export class ClientMemory {
  readonly #limits: MemoryLimits;
  readonly #input = new ByteCounts();
  /** Input that waits for a budget. It causes no eviction; `mayHold` bounds it. */
  readonly #held = new ByteCounts();
  readonly #output = new ByteCounts();
  /** Output of connections on client threads. It causes no eviction, as it may just be in transit to the thread. */
  readonly #relayed = new ByteCounts();
  /** Replies that queued reads will cause (queued-reads.ts). */
  readonly #reserved = new ByteCounts();
  /** Copies for long replies. Several connections may need the same one, so `#output` leaves them out. */
  sharedBytes = 0;

  /** `limits` is kept by reference, because its values may change at runtime. */
  constructor(limits: MemoryLimits) {
    this.#limits = limits;
  }

  get inputBytes(): number {
    return this.#input.total;
  }

  get outputBytes(): number {
    return this.#output.total + this.sharedBytes + this.#relayed.total;
  }

  /** What a connection may get beyond its need. All that stays within a quarter of the limit, even if none reads. */
  get spareOutputBytes(): number {
    return ((this.#limits.outputTotalBytesMax || Infinity) / 4 - this.outputBytes) / 8;
  }

  /** True above half of the output limit. Clients with unread replies then stall earlier. */
  get isOutputScarce(): boolean {
    return exceeds(2 * this.outputBytes, this.#limits.outputTotalBytesMax);
  }

  /** True above a quarter of the input limit, which leaves room for each buffer to double once more. */
  get isInputScarce(): boolean {
    return exceeds(4 * this.inputBytes, this.#limits.inputTotalBytesMax);
  }

  /** True while the sockets of delayed connections may be read as fast as their clients send. */
  get holdsFreely(): boolean {
    return !exceeds(this.#held.total / heldShareMax / freelyHeldShare, this.#limits.inputTotalBytesMax);
  }

  /** Records the current size of a connection's input buffer. */
  kept(connection: Connection): void {
    this.#input.set(connection, connection.stash?.length ?? 0);
    if (connection.held !== undefined) this.#held.set(connection, connection.held.bytes);
  }

  /** True if `bytes` of a connection may wait for a budget. Once the memory for that is full, each gets an equal part. */
  mayHold(connection: Connection, bytes: number): boolean {
    const held = this.#held;
    const own = held.of(connection);
    const holders = held.byConnection.size + (own === 0 ? 1 : 0);
    const needed = Math.min(held.total - own + bytes, bytes * holders);
    return !exceeds(needed / heldShareMax, this.#limits.inputTotalBytesMax);
  }

  /** Records the output of a connection that is held back or in its backlog, and what its long replies hold. */
  sent(connection: Connection): void {
    const { link, queue } = connection;
    const isRelayed = link.isRelayed === true;
    if (isRelayed) this.#relayed.set(connection, link.backlog);
    this.#output.set(connection, link.out.length + (isRelayed ? 0 : link.backlog) + (queue?.heldBytes ?? 0));
  }

  mayReserve(connection: Connection, bytes: number): boolean {
    const { outputBytesMax, outputTotalBytesMax } = this.#limits;
    if (this.#reserved.of(connection) + bytes > outputBytesMax) return false;
    return !exceeds((this.#reserved.total + bytes) / reservedShareMax, outputTotalBytesMax);
  }

  /** Reserves memory for a reply, or releases it if `bytes` is negative. */
  reserve(connection: Connection, bytes: number): void {
    if (bytes !== 0) this.#reserved.set(connection, this.#reserved.of(connection) + bytes);
  }

  forget(connection: Connection): void {
    this.#reserved.set(connection, 0);
    this.#input.set(connection, 0);
    this.#held.set(connection, 0);
    this.#output.set(connection, 0);
    this.#relayed.set(connection, 0);
  }

  /** The next connection to close; undefined when there is enough memory. */
  nextToEvict(): Eviction | undefined {
    const { inputTotalBytesMax, outputTotalBytesMax } = this.#limits;
    const sender = this.#slowestSender();
    if (sender !== undefined) {
      const usage = { bytes: this.#input.byConnection.get(sender)!, totalBytes: this.#input.total };
      return { connection: sender, facts: { ...usage, setting: 'clientInputBytesMax', bytesMax: inputTotalBytesMax! } };
    }
    const reader = this.#slowestReader();
    if (reader === undefined) return undefined;
    const usage = { bytes: this.#outputOf(reader), totalBytes: this.#evictableBytes };
    return { connection: reader, facts: { ...usage, setting: 'clientOutputBytesMax', bytesMax: outputTotalBytesMax! } };
  }

  get #evictableBytes(): number {
    return this.#output.total + this.sharedBytes;
  }

  /** A shared copy counts in full here: its readers cause it, so they must go before a smaller bystander. */
  #outputOf(connection: Connection): number {
    return this.#output.byConnection.get(connection)! + (connection.queue?.sharedBytes ?? 0);
  }

  /**
   * If total input exceeds its limit: the connection with the oldest incomplete request, from the client address with
   * the most buffered bytes. Quiet clients may share that address, behind a proxy, so one that holds less than half of
   * the average there is spared.
   */
  #slowestSender(): Connection | undefined {
    if (!exceeds(this.#input.total, this.#limits.inputTotalBytesMax)) return undefined;
    const byAddress = new Map<string, { bytes: number; readonly senders: Connection[] }>();
    for (const [connection, bytes] of this.#input.byConnection) {
      const held = byAddress.get(connection.address) ?? { bytes: 0, senders: [] };
      held.bytes += bytes;
      held.senders.push(connection);
      byAddress.set(connection.address, held);
    }
    const { bytes, senders } = largest(byAddress.values(), (held) => held.bytes)!;
    return senders.find((sender) => this.#input.of(sender) >= bytes / senders.length / 2);
  }

  /** If total output exceeds its limit, returns the connection with the largest send backlog, measured afresh. */
  #slowestReader(): Connection | undefined {
    const { outputTotalBytesMax } = this.#limits;
    if (!exceeds(this.#evictableBytes, outputTotalBytesMax)) return undefined;
    for (const connection of [...this.#output.byConnection.keys()]) this.sent(connection);
    if (!exceeds(this.#evictableBytes, outputTotalBytesMax)) return undefined;
    return largest(this.#output.byConnection.keys(), (connection) => this.#outputOf(connection));
  }
}

function largest<T>(items: Iterable<T>, size: (item: T) => number): T | undefined {
  let found: T | undefined;
  for (const item of items) if (found === undefined || size(item) > size(found)) found = item;
  return found;
}
