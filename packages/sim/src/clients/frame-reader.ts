// Reassembles the frames of a client connection from arbitrary chunks.

import { JuteReader } from '@corral/protocol';
import { concat } from '../base/allocate.ts';

export class FrameReader {
  #bytes: Uint8Array = new Uint8Array(0);

  push(bytes: Uint8Array, start: number, end: number): void {
    this.#bytes = concat(this.#bytes, bytes.subarray(start, end));
  }

  /** Returns the next complete frame without its length prefix, or undefined if more bytes are needed. */
  next(): JuteReader | undefined {
    if (this.#bytes.length < 4) return undefined;
    const end = 4 + new JuteReader(this.#bytes).int();
    if (this.#bytes.length < end) return undefined;
    const frame = new JuteReader(this.#bytes.subarray(4, end));
    this.#bytes = this.#bytes.subarray(end);
    return frame;
  }
}
