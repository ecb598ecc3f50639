// The simulated network between members. Bytes arrive in order, in later turns of the event loop. During a partition
// they are buffered, as with TCP, and delivered when it heals.

import type { PeerAddress, PeerLink, PeerPort } from '@corral/core';
import type { Machine } from '../machine/machine.ts';
import type { Time } from '../time/time.ts';
import { Pipe } from './pipe.ts';

/** Connect timeout for a member on the other side of a partition. */
const dialTimeoutMs = 500;

export const hostOf = (sid: number): string => `member${sid}`;

/** One member's end of a connection. */
class End {
  readonly sid: number;
  readonly machine: Machine;
  readonly connection: number;
  /** Data in transit to this end. */
  readonly incoming: Pipe;
  other: End = this;
  isClosed = false;
  /** True if the sender has hit backpressure and waits for a `peerDrained` event. */
  isAwaited = false;

  constructor(
    sid: number,
    machine: Machine,
    connection: number,
    arrived: (end: End, chunk: Uint8Array | null) => void,
  ) {
    this.sid = sid;
    this.machine = machine;
    this.connection = connection;
    this.incoming = new Pipe((chunk) => arrived(this, chunk));
  }
}

export class PeerNetwork {
  readonly #time: Time;
  readonly #machines = new Map<number, Machine>();
  /** The ends of all connections that are not closed. */
  readonly #ends = new Set<End>();
  #groupOf = new Map<number, number>();
  #connections = 0;

  constructor(time: Time) {
    this.#time = time;
  }

  add(sid: number, machine: Machine): void {
    this.#machines.set(sid, machine);
  }

  // Injecting network faults between members.

  /** Partitions the network: servers in different groups cannot reach each other. */
  partition(groups: readonly (readonly number[])[]): void {
    this.#groupOf = new Map(groups.flatMap((sids, group) => sids.map((sid) => [sid, group] as const)));
    for (const { sid, other, incoming } of this.#ends) {
      if (this.#isCut(sid, other.sid)) incoming.hold('cut');
      else incoming.release('cut');
    }
  }

  #isCut(a: number, b: number): boolean {
    return this.#groupOf.get(a) !== this.#groupOf.get(b);
  }

  /** Closes all connections of a stopped server, as the operating system would. */
  ended(sid: number): void {
    for (const end of [...this.#ends]) {
      if (end.sid !== sid) continue;
      this.#post(end, null);
      end.incoming.clear();
      this.#close(end);
    }
  }

  // Opening connections between members.

  dial(from: number, dial: number, port: PeerPort, { host }: PeerAddress): void {
    const to = [...this.#machines.keys()].find((sid) => hostOf(sid) === host) ?? 0;
    const dialer = this.#machines.get(from)!;
    const acceptor = this.#machines.get(to);
    const { incarnation } = dialer;
    this.#time.turns.post(() => {
      if (incarnation !== dialer.incarnation) return;
      const failed = (reason: string): void => dialer.feed({ kind: 'dialFailed', dial, reason });
      if (this.#isCut(from, to))
        this.#time.later(dialTimeoutMs, () => incarnation === dialer.incarnation && failed('no answer'));
      else if (acceptor?.isUp !== true) failed('connection refused');
      else this.#connect([from, dialer, dial], [to, acceptor], port);
    });
  }

  #connect(
    [from, dialer, dial]: readonly [number, Machine, number],
    [to, acceptor]: readonly [number, Machine],
    port: PeerPort,
  ): void {
    const arrived = (end: End, chunk: Uint8Array | null): void => this.#arrived(end, chunk);
    const a = new End(from, dialer, ++this.#connections, arrived);
    const b = new End(to, acceptor, ++this.#connections, arrived);
    a.other = b;
    b.other = a;
    this.#ends.add(a).add(b);
    acceptor.feed({ kind: 'peerOpened', connection: b.connection, link: this.#link(b), port, dial: undefined });
    dialer.feed({ kind: 'peerOpened', connection: a.connection, link: this.#link(a), port, dial });
  }

  #arrived(end: End, chunk: Uint8Array | null): void {
    const { machine, connection, other } = end;
    if (end.isClosed) return;
    if (chunk === null) {
      this.#close(end);
      return machine.feed({ kind: 'peerClosed', connection });
    }
    machine.input({ kind: 'peerReceived', connection, bytes: chunk, start: 0, end: chunk.length });
    if (!end.isAwaited || end.incoming.bytes > 0) return;
    end.isAwaited = false;
    if (!other.isClosed) other.machine.feed({ kind: 'peerDrained', connection: other.connection });
  }

  #link(own: End): PeerLink {
    const { other, machine, connection } = own;
    return {
      address: hostOf(other.sid),
      get backlog() {
        const { bytes } = other.incoming;
        other.isAwaited ||= bytes > 0;
        return bytes;
      },
      send: (bytes) => this.#post(own, bytes.slice()),
      close: () => {
        if (own.isClosed) return;
        this.#post(own, null);
        this.#close(own);
        machine.feed({ kind: 'peerClosed', connection });
      },
      pause: () => own.incoming.hold('server'),
      resume: () => this.#time.turns.post(() => own.incoming.release('server')),
    };
  }

  /** Sends to the other end; null signals the end of the stream. */
  #post({ isClosed, sid, other }: End, chunk: Uint8Array | null): void {
    if (isClosed) return;
    this.#time.turns.post(() => {
      if (other.isClosed) return;
      if (this.#isCut(sid, other.sid)) other.incoming.hold('cut');
      other.incoming.push(chunk);
    });
  }

  #close(end: End): void {
    end.isClosed = true;
    this.#ends.delete(end);
  }
}
