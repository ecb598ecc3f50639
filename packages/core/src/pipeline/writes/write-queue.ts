// Writes in flight, oldest first.

import { invariant } from '../../base/invariant.ts';
import type { Write } from '../connection/connection.ts';

const compactAt = 1024;

/**
 * With more bytes of writes in flight no others are taken. A thousand requests of a megabyte would take gigabytes here, and
 * on their way to others, who would lose the connection.
 */
export const inFlightBytesMax = 32 << 20;

export class WriteQueue {
  #writes: (Write | undefined)[] = [];
  #first = 0;
  /** Log bytes of all of them. */
  bytes = 0;

  get length(): number {
    return this.#writes.length - this.#first;
  }

  get head(): Write | undefined {
    return this.#writes[this.#first];
  }

  push(write: Write): void {
    this.#writes.push(write);
    this.bytes += write.bytes;
  }

  shift(): void {
    invariant(this.length > 0, 'a write leaves the queue once');
    this.bytes -= this.head!.bytes;
    // Otherwise the queue would keep the data of a thousand writes that are done, which may be a gigabyte.
    this.#writes[this.#first++] = undefined;
    invariant(this.length > 0 || this.bytes === 0, 'an empty queue has no bytes');
    if (this.#first < compactAt || this.#first * 2 < this.#writes.length) return;
    this.#writes = this.#writes.slice(this.#first);
    this.#first = 0;
  }
}
