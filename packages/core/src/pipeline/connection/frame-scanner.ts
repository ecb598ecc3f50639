// Finds the opcodes in a stream of requests, without keeping or decoding them.

import { intAt } from '@corral/protocol';

const lengthBytes = 4;
const opcodeBytes = 4;

export class FrameScanner {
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
