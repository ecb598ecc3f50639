// The backlog of a connection that has had to wait for its budget, as it came from the socket. It is kept in pieces, so
// that taking a few requests from the front moves none of the others.

import { intAt, opcodes } from '@corral/protocol';

/** Smaller pieces are joined, because each costs memory beyond its bytes. */
const joinedBytesMax = 4096;
/** Larger pieces are split, because the rest of a piece is copied each time that the connection must wait again. */
const pieceBytesMax = 65536;

export class HeldInput {
  readonly #pieces: Uint8Array[] = [];
  readonly #scanner: FrameScanner;
  /** The size of all pieces. */
  bytes = 0;
  /** The pings in the backlog, and how many of them were answered ahead of their turn. */
  #pings = 0;
  #answeredPings = 0;
  /** True if the backlog ends with a closeSession. */
  closesSession = false;
  /** When bytes last arrived. */
  heardAt: number;
  /** When the session was last renewed: by arriving bytes, or because the client has read from a full socket. */
  renewedAt: number;
  /** The socket is read while this is above 0, even if memory is short. It is replenished at `wantedAgainAt`. */
  wantedBytes = 0;
  wantedAgainAt = 0;

  /** bytes[start, end) begin with a frame, and are all that has arrived since. */
  constructor(bytes: Uint8Array, start: number, end: number, xidBytes: number, now: number) {
    this.heardAt = this.renewedAt = now;
    this.#scanner = new FrameScanner(xidBytes, (opcode) => {
      if (opcode === opcodes.ping) this.#pings++;
      else if (opcode === opcodes.closeSession) this.closesSession = true;
    });
    this.#scanner.scan(bytes, start, end);
    this.putBack(bytes, start, end);
  }

  /** Keeps a copy of bytes from the socket. */
  receive(bytes: Uint8Array, start: number, end: number, now: number): void {
    this.heardAt = this.renewedAt = now;
    this.wantedBytes -= end - start;
    this.#scanner.scan(bytes, start, end);
    const pieces = this.#pieces;
    const before = (pieces.at(-1)?.length ?? Infinity) + end - start <= joinedBytesMax ? pieces.pop() : undefined;
    const piece = new Uint8Array((before?.length ?? 0) + end - start);
    if (before !== undefined) piece.set(before);
    piece.set(bytes.subarray(start, end), before?.length);
    pieces.push(piece);
    this.bytes += end - start;
  }

  /** Puts a copy of bytes[start, end) before all that waits. */
  putBack(bytes: Uint8Array, start: number, end: number): void {
    for (let to = end; to > start; to -= pieceBytesMax)
      this.#pieces.unshift(new Uint8Array(bytes.subarray(Math.max(start, to - pieceBytesMax), to)));
    this.bytes += end - start;
  }

  take(): Uint8Array | undefined {
    const piece = this.#pieces.shift();
    this.bytes -= piece?.length ?? 0;
    return piece;
  }

  /** Returns the number of pings that have no answer yet. The caller answers them. */
  takeOpenPings(): number {
    const open = this.#pings - this.#answeredPings;
    this.#answeredPings = this.#pings;
    return open;
  }

  /** Call when a ping's turn has come. Returns whether it has its answer already. */
  passPing(): boolean {
    this.#pings--;
    if (this.#answeredPings === 0) return false;
    this.#answeredPings--;
    return true;
  }
}

const lengthBytes = 4;
const opcodeBytes = 4;

/** Finds the opcodes in a stream of requests, without keeping or decoding them. */
class FrameScanner {
  /** The length, xid and opcode of the next frame, of which `#filled` bytes have arrived. */
  readonly #header: Uint8Array;
  #filled = 0;
  /** What is still to come of the current frame's body. */
  #bodyBytes = 0;
  readonly #found: (opcode: number) => void;

  /** The first bytes to be scanned must begin a frame. */
  constructor(xidBytes: number, found: (opcode: number) => void) {
    this.#header = new Uint8Array(lengthBytes + xidBytes + opcodeBytes);
    this.#found = found;
  }

  scan(bytes: Uint8Array, start: number, end: number): void {
    const header = this.#header;
    let at = start;
    while (end - at > this.#bodyBytes) {
      at += this.#bodyBytes;
      this.#bodyBytes = 0;
      while (this.#filled < header.length && at < end) header[this.#filled++] = bytes[at++];
      if (this.#filled < header.length) return;
      this.#filled = 0;
      const bodyBytes = lengthBytes + intAt(header, 0) - header.length;
      // Nothing counts behind a malformed frame: it ends the connection when its turn comes.
      this.#bodyBytes = bodyBytes < 0 ? Infinity : bodyBytes;
      if (bodyBytes >= 0) this.#found(intAt(header, header.length - opcodeBytes));
    }
    this.#bodyBytes -= end - at;
  }
}
