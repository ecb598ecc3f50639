// The messages between the main thread and a client thread. Each side gathers records during a turn of its event loop and
// sends them as one batch, because a message between threads costs more than a request. Batches arrive in order.
//
// A connection has a serial number here, which is not used again: a late record must never reach another client.

import { JuteWriter, opcodes } from '@corral/protocol';

/** Kinds of record that a client thread sends to the main thread. A record is its kind byte, then its fields. */
export const toMain = {
  /** Data from a client. Fields: connection serial, bytes. */
  received: 1,
  /** Output was sent. Fields: connection serial, byte count, flag for having waited for the client. */
  taken: 2,
  /** Reads were served from the cache. Fields: connection serial, then those of `CachedAnswers`. */
  answered: 3,
  /** The client has half-closed, and may still read. Field: connection serial. */
  ended: 4,
  /** A connection has closed. Fields: its serial, flag for an eviction because of unread replies. */
  closed: 5,
  /** Asks for a reply that the client thread wants to cache. Field: the request without its length and xid. */
  lookUp: 6,
  /** Ends every batch. Fields: time on the thread's clock, flag that asks for more time to serve cached reads. */
  end: 7,
} as const;

/** Kinds of record that the main thread sends to a client thread. */
export const toThread = {
  /** Data for a client. Fields: connection serial, bytes. */
  output: 1,
  /** Flow control. Fields: connection serial, bytes handled (modulo 2^32), pause flag, flag for no pending request. */
  progress: 2,
  /** Closes a connection after sending its output. Field: connection serial. */
  close: 3,
  /** Closes a connection at once. Field: connection serial. */
  cut: 4,
  /** A reply to cache. Fields: the request from `lookUp`, index and value of its node's version counter, reply body. */
  reply: 5,
  /** Clears the reply cache. Fields: count of such invalidations, the thread's share of the limit on unread bytes. */
  generation: 6,
  /** Ends a batch. Fields: the last applied zxid, and the echoed timestamp of the client thread's latest batch. */
  end: 7,
  /** Ends a batch that grew too large and was sent while the main thread was still producing output. */
  toBeContinued: 8,
} as const;

/** Opcodes that a client thread may answer from its cache. Each request has only a path and a watch flag. */
export const cachedOpcodes: readonly number[] = [
  opcodes.getData,
  opcodes.exists,
  opcodes.getChildren,
  opcodes.getChildren2,
];

/**
 * Bytes that a client thread sends to a client before it reports them to the main thread, which does not count a
 * smaller amount as backlog.
 */
export const untakenBytesMin = 16_384;
/** Flow control window: a thread pauses a client that has this many bytes unhandled by the main thread. */
export const windowBytes = 131_072;

/** A connection's byte counts start just before they wrap around, so that this is no rare event. */
export const firstByteCount: number = 2 ** 31 - 200;

const firstCapacity = 16_384;
const keptCapacity = 1 << 20;
const longBatchBytes = 4 << 20;

/** The message port to the other thread. */
export interface Post {
  /** Transfers a batch, which must own its buffer. May block until the other thread has caught up. */
  send(batch: Uint8Array): void;
  /** Runs a task once the event loop has handled pending input. */
  soon(task: () => void): void;
}

/** Collects records for the next batch to another thread. */
export class Outbox {
  readonly #out = new JuteWriter(firstCapacity);
  readonly post: Post;
  readonly #finish: () => void;
  #isDue = false;

  /** `finish` writes the last records of a batch. */
  constructor(post: Post, finish: () => void) {
    this.post = post;
    this.#finish = finish;
  }

  /** Begins a record for the peer thread, and schedules the batch for the end of this event loop turn. */
  record(kind: number): JuteWriter {
    this.sendSoon();
    return this.piggyback(kind);
  }

  /** Begins a record that travels with the next batch, without scheduling one. */
  piggyback(kind: number): JuteWriter {
    this.#out.byte(kind);
    return this.#out;
  }

  sendSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.post.soon(this.send);
  }

  /** Sends the batch that is due, if there is one. */
  readonly send = (): void => {
    if (!this.#isDue) return;
    this.#finish();
    this.#isDue = false;
    this.#transfer();
  };

  /** Sends a long batch early, so that the other thread can work on it meanwhile. */
  spill(lastRecord: number): void {
    if (this.#out.length < longBatchBytes) return;
    this.piggyback(lastRecord);
    this.#transfer();
  }

  #transfer(): void {
    const out = this.#out;
    const batch = out.bytes.length > keptCapacity ? out.detach(firstCapacity) : out.toBytes();
    out.clear();
    this.post.send(batch);
  }
}
