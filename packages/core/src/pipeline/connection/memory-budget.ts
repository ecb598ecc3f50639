// Bytes that clients make the server hold: requests that have not arrived completely, and answers that are not read. One
// connection holds a few megabytes at most; many of them, from one machine or from all, would use up the memory. Beyond a
// limit for all together the greediest is cut off: its session lives on, and everybody else is served.

import { invariant } from '../../base/invariant.ts';
import type { ReplicaOptions } from '../../contract/options.ts';
import type { Connection } from './connection.ts';

const noLimit = 0;

const exceeds = (bytes: number, limit = noLimit): boolean => limit !== noLimit && bytes > limit;

/** Bytes by connection, in the order in which they began to hold some. */
class Holdings {
  readonly byConnection = new Map<Connection, number>();
  total = 0;

  set(connection: Connection, bytes: number): void {
    const before = this.byConnection.get(connection) ?? 0;
    if (before === bytes) return;
    this.total += bytes - before;
    if (bytes === 0) this.byConnection.delete(connection);
    else this.byConnection.set(connection, bytes);
    invariant(this.byConnection.size > 0 || this.total === 0, 'the total is the sum over the connections');
  }
}

type MemoryLimits = Pick<ReplicaOptions, 'inputTotalBytesMax' | 'outputTotalBytesMax'>;

export class ClientMemory {
  readonly #limits: MemoryLimits;
  readonly #input = new Holdings();
  readonly #output = new Holdings();
  /** Counted, but no reason to cut anybody off: much of it may only be on its way to a client thread. */
  readonly #relayed = new Holdings();

  /** The limits may change at any time. */
  constructor(limits: MemoryLimits) {
    this.#limits = limits;
  }

  get inputBytes(): number {
    return this.#input.total;
  }

  get outputBytes(): number {
    return this.#output.total + this.#relayed.total;
  }

  /** Clients that leave their answers unread are to wait sooner than usual. */
  get isOutputScarce(): boolean {
    return exceeds(2 * this.outputBytes, this.#limits.outputTotalBytesMax);
  }

  /** A connection holds other bytes of requests than before. */
  kept(connection: Connection): void {
    this.#input.set(connection, connection.stash?.length ?? 0);
  }

  /** The network has taken some of the answers of a connection, or not. */
  sent(connection: Connection): void {
    const { link } = connection;
    (link.isRelayed === true ? this.#relayed : this.#output).set(connection, link.backlog);
  }

  forget(connection: Connection): void {
    this.#input.set(connection, 0);
    this.#output.set(connection, 0);
    this.#relayed.set(connection, 0);
  }

  /** The next connection to close; undefined when there is enough memory. */
  tooGreedy(): Connection | undefined {
    return this.#slowestSender() ?? this.#slowestReader();
  }

  /** Of the address that holds most, the one whose request has been on its way for longest. */
  #slowestSender(): Connection | undefined {
    if (!exceeds(this.#input.total, this.#limits.inputTotalBytesMax)) return undefined;
    const byAddress = new Map<string, { bytes: number; readonly oldest: Connection }>();
    for (const [connection, bytes] of this.#input.byConnection) {
      const held = byAddress.get(connection.address);
      if (held === undefined) byAddress.set(connection.address, { bytes, oldest: connection });
      else held.bytes += bytes;
    }
    return largest(byAddress.values(), ({ bytes }) => bytes)?.oldest;
  }

  /** Only now is it visible how much the network has accepted since. */
  #slowestReader(): Connection | undefined {
    const { outputTotalBytesMax } = this.#limits;
    if (!exceeds(this.#output.total, outputTotalBytesMax)) return undefined;
    for (const connection of [...this.#output.byConnection.keys()]) this.sent(connection);
    if (!exceeds(this.#output.total, outputTotalBytesMax)) return undefined;
    return largest(this.#output.byConnection.entries(), ([, bytes]) => bytes)?.[0];
  }
}

function largest<T>(items: Iterable<T>, size: (item: T) => number): T | undefined {
  let found: T | undefined;
  for (const item of items) if (found === undefined || size(item) > size(found)) found = item;
  return found;
}
