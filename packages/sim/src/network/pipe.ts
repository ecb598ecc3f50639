// One direction of a connection: the bytes that were sent and have not arrived.

import type { PacketName } from '@corral/protocol';
import { allocate } from '../base/allocate.ts';
import type { Tap } from './packet-tap.ts';

export type NetPort = 'election' | 'quorum' | 'client';

/**
 * Events of one side of a connection. They are always called from the event queue, never from inside of a call to the
 * network.
 */
export interface End {
  /** False once the owner of this socket has stopped. */
  readonly isAlive: boolean;
  opened(connection: Connection): void;
  /** bytes[start, end) are valid only during the call. */
  received(bytes: Uint8Array, start: number, end: number): void;
  drained(): void;
  closed(): void;
}

export interface Connection {
  readonly id: number;
  readonly port: NetPort;
  /** Server ids. Clients have negative ids. */
  readonly dialer: number;
  readonly acceptor: number;
  readonly toAcceptor: Pipe;
  readonly toDialer: Pipe;
}

export interface Hold {
  readonly from: number;
  readonly to: number;
  readonly name: PacketName | 'notification';
  /** Number of matching packets to let through before holding. */
  pass: number;
}

export class Pipe {
  readonly from: number;
  readonly to: number;
  receiver: End | undefined;
  connection: Connection | undefined;
  tap: Tap | undefined;
  /** True once the receiver has been notified of the new connection. */
  isOpen = false;
  /** The sender has closed. Buffered bytes are still delivered. */
  isEnding = false;
  isScheduledToEnd = false;
  /** The receiver has seen the close, or has stopped. */
  isOver = false;
  /** True while the receiver has paused reading. */
  isPaused = false;
  isScheduled = false;
  /** The sender lost power, so the connection is half-open. */
  isOrphan = false;
  /** The connection was reset. Cuts, stalls and holds do not delay a reset. */
  isBroken = false;
  /** Bytes that have arrived so far. */
  delivered = 0;
  #chunks: Uint8Array[] = [];
  #first = 0;
  #waiting = 0;

  constructor(from: number, to: number) {
    this.from = from;
    this.to = to;
  }

  /** Bytes in flight. */
  get waiting(): number {
    return this.#waiting;
  }

  get hasWork(): boolean {
    return !this.isOpen || this.#waiting > 0 || this.isEnding;
  }

  add(bytes: Uint8Array): void {
    this.#chunks.push(bytes);
    this.#waiting += bytes.length;
  }

  /** Discards the bytes in flight. */
  drop(): void {
    this.#chunks = [];
    this.#first = 0;
    this.#waiting = 0;
  }

  /** Moves `count` bytes into a new array, after `margin` filler bytes. */
  take(count: number, margin: number, holds: readonly Hold[]): Uint8Array {
    const taken = allocate(margin + count);
    let at = 0;
    while (at < margin) taken[at++] = 0xdd;
    while (at < taken.length) {
      const chunk = this.#chunks[0];
      const end = Math.min(chunk.length, this.#first + taken.length - at);
      for (let from = this.#first; from < end; from++) taken[at++] = chunk[from];
      this.#first = end;
      if (this.#first < chunk.length) continue;
      this.#chunks.shift();
      this.#first = 0;
    }
    this.#waiting -= count;
    this.delivered += count;
    this.#forgetSeen(holds);
    return taken;
  }

  #forgetSeen(holds: readonly Hold[]): void {
    const seen = this.tap?.seen;
    while (seen !== undefined && seen.length > 0 && seen[0].end <= this.delivered) {
      const { name } = seen.shift()!;
      for (const hold of holds) if (this.#isMeant(hold, name) && hold.pass > 0) hold.pass--;
    }
  }

  #isMeant({ name, from, to }: Hold, seen: string): boolean {
    return name === seen && from === this.from && (to === this.to || to === anyone);
  }

  /** Stream offset of the first held packet; Infinity if there is none. */
  heldAt(holds: readonly Hold[]): number {
    if (holds.length === 0 || this.tap === undefined) return Infinity;
    const passes = new Map(holds.map((hold) => [hold, hold.pass]));
    for (const { name, start } of this.tap.seen) {
      if (start < this.delivered) continue;
      for (const hold of holds) {
        if (!this.#isMeant(hold, name)) continue;
        const pass = passes.get(hold)!;
        if (pass <= 0) return start;
        passes.set(hold, pass - 1);
      }
    }
    return Infinity;
  }
}

/** Wildcard for `Hold.to` that matches every receiver. */
export const anyone = -1000;
