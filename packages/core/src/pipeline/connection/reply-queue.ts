// The output of a connection from a long reply on. Replies and events that follow it wait here for their turn.

import { JuteWriter } from '@corral/protocol';
import { LongRead } from './long-read.ts';
import type { SharedCopy } from './shared-copy.ts';

/** A part of the output. */
export interface Piece {
  readonly unsentBytes: number;
  /** Its memory, apart from shared copies. */
  readonly heldBytes: number;
  /** Writes about `bytesMax` more bytes, or the rest. */
  write(out: JuteWriter, bytesMax: number): void;
  /** Called once, when the piece is written or dropped. */
  release?(): void;
}

/** Encoded output behind a long reply. */
class LaterOutput implements Piece {
  readonly buffer = new JuteWriter();
  #sent = 0;

  get unsentBytes(): number {
    return this.buffer.length - this.#sent;
  }

  get heldBytes(): number {
    return this.buffer.length;
  }

  write(out: JuteWriter, bytesMax: number): void {
    const end = Math.min(this.buffer.length, this.#sent + bytesMax);
    out.rawFrom(this.buffer.bytes, this.#sent, end);
    this.#sent = end;
  }
}

/** A reply that was encoded at once. */
export class EncodedReply implements Piece {
  readonly #bytes: Uint8Array;
  #sent = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get unsentBytes(): number {
    return this.#bytes.length - this.#sent;
  }

  get heldBytes(): number {
    return this.#bytes.length;
  }

  write(out: JuteWriter, bytesMax: number): void {
    const end = Math.min(this.#bytes.length, this.#sent + bytesMax);
    out.rawFrom(this.#bytes, this.#sent, end);
    this.#sent = end;
  }
}

/** The value in the reply to a getData. */
export class CopiedValue extends EncodedReply {
  readonly copy: SharedCopy;

  constructor(copy: SharedCopy) {
    super(copy.bytes);
    this.copy = copy;
    copy.hold();
  }

  override get heldBytes(): number {
    return 0;
  }

  release(): void {
    this.copy.release();
  }
}

export class ReplyQueue {
  readonly pace = new ReaderPace();
  readonly #out: JuteWriter;
  readonly #pieces: Piece[] = [];
  /** The bytes at the start of `out` that precede the queue. The rest of `out` follows it. */
  #readyBytes: number;

  /** `out` is the connection's output buffer. */
  constructor(out: JuteWriter) {
    this.#out = out;
    this.#readyBytes = out.length;
  }

  get reads(): LongRead[] {
    return this.#pieces.filter((piece) => piece instanceof LongRead);
  }

  get heldBytes(): number {
    return this.#pieces.reduce((sum, piece) => sum + piece.heldBytes, 0);
  }

  /** Size of the copies that it needs, perhaps together with other connections. */
  get sharedBytes(): number {
    const values = new Set(this.#pieces.filter((piece) => piece instanceof CopiedValue).map(({ copy }) => copy));
    const valueBytes = [...values].reduce((sum, { bytes }) => sum + bytes.length, 0);
    return this.reads.reduce((sum, read) => sum + read.sharedBytes, valueBytes);
  }

  get unsentBytes(): number {
    return this.#pieces.reduce((sum, piece) => sum + piece.unsentBytes, 0);
  }

  add(piece: Piece): void {
    this.#takeLaterOutput();
    this.#pieces.push(piece);
  }

  /** Drops what is not written yet. */
  release(): void {
    for (const piece of this.#pieces.splice(0)) piece.release?.();
  }

  /** Leaves in `out` only what may be sent now. The caller must then send it. */
  beforeFlush(): void {
    this.#takeLaterOutput();
    this.#readyBytes = 0;
  }

  /** Moves about `bytesMax` bytes to `out`. True once the queue is empty. */
  advance(bytesMax: number): boolean {
    const out = this.#out;
    const pieces = this.#pieces;
    this.#takeLaterOutput();
    while (pieces.length > 0 && out.length - this.#readyBytes < bytesMax) {
      pieces[0].write(out, bytesMax);
      if (pieces[0].unsentBytes === 0) pieces.shift()!.release?.();
    }
    this.#readyBytes = out.length;
    return pieces.length === 0;
  }

  #takeLaterOutput(): void {
    const out = this.#out;
    if (out.length <= this.#readyBytes) return;
    const last = this.#pieces.at(-1);
    const later = last instanceof LaterOutput ? last : new LaterOutput();
    if (later !== last) this.#pieces.push(later);
    later.buffer.rawFrom(out.bytes, this.#readyBytes, out.length);
    out.length = this.#readyBytes;
  }
}

/** A socket that needs more than this share of the session timeout for what it got has a slow reader. */
const promptShare = 1 / 8;

/** The kernel takes megabytes even if nobody reads. Only this share of them can then be left in the server's memory. */
const growth = 1 / 4;

/**
 * How much of a long reply a client gets at once. A busy server has few turns, so a fast reader needs much in each. But a
 * reader shows that it is alive only when its socket has taken all, so a slow one must get little.
 */
class ReaderPace {
  /** What the socket has got since it was last slow. */
  #promptBytes = 0;
  #writtenAt = 0;

  /** Call when the socket has taken what it got. */
  bytesMax(now: number, timeoutMs: number): number {
    if (now - this.#writtenAt > timeoutMs * promptShare) this.#promptBytes = 0;
    return this.#promptBytes * growth;
  }

  wrote(bytes: number, now: number): void {
    this.#promptBytes += bytes;
    this.#writtenAt = now;
  }
}
