// One client connection as the core sees it: what it is, who it is, and what it waits for. Replies leave in request
// order: while a write of the connection is in flight, everything behind it queues up here.

import type { Session } from '../../sessions/session-table.ts';
import type { Identity } from '../../acl/schemes.ts';
import type { ClientOrigin, Link } from '../../contract/effects.ts';
import { JuteReader } from '@corral/protocol';
import type { DigestHalves, SaslAcceptor } from '@corral/protocol';
import type { Txn, TxnHeader } from '../../log/txn.ts';
import { spareBytesMax } from './buffer-pool.ts';
import type { Spares } from './buffer-pool.ts';

/** A write between its proposal and its application: the transaction and whoever waits for the answer. */
export interface Write {
  readonly kind: 'write';
  /** Undefined for the server's own: expiry and reaping. */
  readonly connection: Connection | undefined;
  readonly xid: number;
  readonly opcode: number;
  readonly header: TxnHeader;
  readonly txn: Txn;
  /** Paths whose pending state this write changed. */
  readonly touched: readonly string[];
  /** Opcodes of a multi's parts, in order. */
  readonly partOpcodes: readonly number[] | undefined;
  readonly receivedAt: number;
  /** See `Probe.stamp`. */
  readonly admittedAt: number;
  readonly preparedAt: number;
  /** Of the tree behind this write, as it was told to others. */
  readonly digest: DigestHalves | undefined;
  /** Size of its transaction in the log. */
  readonly bytes: number;
}

/** A request that has to wait for the writes before it. The frame is a copy, at bytes[start, end). */
export interface DeferredFrame {
  readonly kind: 'frame';
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly identities: readonly Identity[];
  readonly receivedAt: number;
}
/** An answer that is known but must not overtake earlier ones. */
export interface DeferredError {
  readonly kind: 'error';
  readonly xid: number;
  readonly code: number;
}
/** The end of a session that no transaction ends: answered, then hung up. */
export interface Farewell {
  readonly kind: 'farewell';
  readonly xid: number;
}
/** A write that was sent to the leader: it is answered when its transaction comes back. */
export interface Forwarded {
  readonly kind: 'forwarded';
  readonly connection: Connection;
  readonly xid: number;
  readonly opcode: number;
  /** Opcodes of a multi's parts, in order. */
  readonly partOpcodes: readonly number[] | undefined;
  readonly receivedAt: number;
  /** See `Probe.stamp`. */
  readonly admittedAt: number;
  /** Makes a local session known everywhere; the client does not wait for it. */
  readonly isUpgrade: boolean;
  /** A copy of the request, where the leader may be an Apache server (forwarded.ts). */
  readonly body: Uint8Array | undefined;
  /** Size of the request. */
  readonly bytes: number;
}
/** A sync waits for the leader; then it is answered like a read. */
export interface WaitingSync {
  readonly kind: 'sync';
  readonly frame: DeferredFrame;
  isDone: boolean;
}
export type Waiting = Write | Forwarded | WaitingSync | DeferredFrame | DeferredError | Farewell;

/** Whether everything behind it has to wait for something to arrive. */
export const blocks = (waiting: Waiting): boolean =>
  waiting.kind === 'write' || waiting.kind === 'forwarded' || (waiting.kind === 'sync' && !waiting.isDone);

export class Connection {
  readonly id: number;
  readonly link: Link;
  readonly address: string;
  readonly isSecure: boolean;
  readonly openedAt: number;
  /** Same moment in wall clock, for `cons`. */
  readonly openedWall: number;
  /** ending: its closeSession is in flight, nothing more is read. gone: hung up. */
  state: 'greeting' | 'open' | 'ending' | 'gone' = 'greeting';
  session: Session | undefined;
  /** Whether the client sent the read-only byte and expects it back. */
  knowsReadOnly = false;
  /** Whether the client has asked to send trace contexts, and may. */
  sendsContext = false;
  /** The leader is asked whether its session is alive: nothing is taken until it answers. */
  isRevalidating = false;
  /** The sync before the first write of a resumed session (forwarded.ts). While it is `sent`, no write is answered. */
  barrier: 'none' | 'needed' | 'sent' = 'none';
  /** The leader has given the session to another server: no write is answered here any more. */
  hasMoved = false;
  /** Replaced, never changed, so that a request keeps those it arrived with. */
  identities: readonly Identity[];
  /** Identities that credentials have proven, the memory that they take, and how many were one too many. */
  readonly proven = new Set<string>();
  identityBytes = 0;
  identitiesRefused = 0;
  sasl: SaslAcceptor | undefined;
  waiting: Waiting[] = [];
  /** Requests that are kept until their turn comes: each may be large, or have a large answer. */
  deferred = 0;
  /** Bytes of an incomplete frame, or of requests that may not be handled yet. */
  stash: Uint8Array | undefined;
  stashLength = 0;
  /** turn: it has used up what one turn of the loop has for everybody. */
  stalled: 'no' | 'outstanding' | 'output' | 'turn' = 'no';
  /** Since when the requests in the stash have waited for writes in flight. */
  stalledAt: number | undefined;
  spent = 0;
  spentAt = 0;
  dirty = false;

  // For `cons` and its relatives.
  packetsReceived = 0;
  packetsSent = 0;
  lastOpcode = 0;
  lastXid = -1;
  lastZxid = -1;
  lastReplyAt = 0;
  lastLatency = 0;
  minLatency = Infinity;
  maxLatency = 0;
  totalLatency = 0;

  constructor(id: number, link: Link, { address, identities, isSecure }: ClientOrigin, now: number, wall: number) {
    this.id = id;
    this.link = link;
    this.address = address;
    this.isSecure = isSecure;
    this.openedAt = now;
    this.openedWall = wall;
    this.identities = identities;
  }

  /** Whether its requests are taken. */
  get isOpen(): boolean {
    return this.state === 'open' || this.state === 'greeting';
  }

  /** Whether it can continue in another role: nothing is in flight, and every server knows its session. */
  get isAtRest(): boolean {
    if (this.state === 'greeting') return true;
    if (this.state !== 'open' || this.waiting.length > 0 || this.isRevalidating) return false;
    return this.session?.scope === 'global' && this.session.persisted;
  }

  resetStats(): void {
    this.packetsReceived = this.packetsSent = 0;
    this.lastLatency = this.maxLatency = this.totalLatency = 0;
    this.minLatency = Infinity;
  }

  /** Keeps bytes[start, end) behind what is kept already. */
  keep(bytes: Uint8Array, start: number, end: number, spares: Spares): void {
    const needed = this.stashLength + end - start;
    if (this.stash === undefined || this.stash.length < needed) {
      const grown = needed <= spareBytesMax ? spares.take(needed) : new Uint8Array(this.#roomFor(needed));
      if (this.stash !== undefined) grown.set(this.stash.subarray(0, this.stashLength));
      spares.give(this.stash);
      this.stash = grown;
    }
    this.stash.set(bytes.subarray(start, end), this.stashLength);
    this.stashLength = needed;
  }

  /** Twice as much, so that a long frame is not copied at every read. Beyond a megabyte, no more than that frame takes. */
  #roomFor(needed: number): number {
    const frameBytes = this.stashLength < 4 ? 0 : 4 + new JuteReader(this.stash).int();
    return Math.max(needed, Math.min(2 * needed, Math.max(frameBytes, 1 << 20)));
  }

  /** Drops the first `count` bytes that are kept. */
  consume(count: number, spares: Spares): void {
    if (count >= this.stashLength) {
      spares.give(this.stash);
      this.stash = undefined;
      this.stashLength = 0;
    } else if (count > 0) {
      this.stash!.copyWithin(0, count, this.stashLength);
      this.stashLength -= count;
    }
  }
}
