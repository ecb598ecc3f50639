// The memory of log records. A transaction is encoded once, into a segment; the disk, the history and apply all read it
// there. This class owns the segments and reuses one when its last reader is done.
//
// Fresh buffers would cost page faults and major collections. A record is valid until it is durable, applied and
// trimmed from the history, plus the current input. Copy bytes that you need for longer.

import { JuteWriter, zxidZero } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import { defaultThresholds } from '../base/thresholds.ts';

interface Segment {
  readonly memory: Uint8Array;
  /** Upper bound on the zxids in this segment. After a TRUNC, it may exceed the zxid of the last record. */
  highest: Zxid;
  /** Sequence number of the last batch that has a record in this segment. */
  batch: number;
}

const segmentBytesMin = 256;
const freeBytesMax = 32 << 20;

export class LogSegments {
  /** The open batch. If it outgrows its segment it moves to a larger one, and views of its records stay valid. */
  readonly out: JuteWriter;
  #current: Segment;
  /** Full segments that may still have readers, oldest first. */
  readonly #retired: Segment[] = [];
  /** Segments without readers, the most recently used last. */
  readonly #free: Uint8Array[] = [];
  #freeBytes = 0;
  #batch = 1;
  #zxid = zxidZero;
  readonly #released: ((memory: Uint8Array) => void) | undefined;
  readonly #segmentBytes: number;

  constructor(released?: (memory: Uint8Array) => void, segmentBytes: number = defaultThresholds.segmentBytes) {
    this.#segmentBytes = segmentBytes;
    this.#released = released;
    this.out = new JuteWriter(segmentBytesMin, (bytes) => this.#next(bytes));
    this.#current = { memory: this.out.bytes, highest: zxidZero, batch: 0 };
  }

  /** Call before writing the log record of `zxid` to `out`. */
  begin(zxid: Zxid): void {
    const current = this.#current;
    this.#zxid = zxid;
    current.batch = this.#batch;
    if (zxid > current.highest) current.highest = zxid;
  }

  /** Closes the open batch and returns its bytes. */
  seal(): Uint8Array {
    this.#batch++;
    const { out } = this;
    // If a batch of this size would not fit again, switch to a new segment now, which avoids a copy later.
    return out.bytes.length < 2 * out.length ? out.detach(Math.min(2 * out.length, freeBytesMax / 4)) : out.take();
  }

  /** Frees full segments whose records are all at or below `unneeded`. The last `unwritten` closed batches stay. */
  release(unneeded: Zxid, unwritten = 0): void {
    const retired = this.#retired;
    while (retired.length > 0 && retired[0].highest <= unneeded && retired[0].batch < this.#batch - unwritten) {
      const { memory } = retired.shift()!;
      invariant(memory !== this.#current.memory, 'the buffer of the log batch being filled must not be released');
      this.#released?.(memory);
      this.#free.push(memory);
      this.#freeBytes += memory.length;
    }
    while (this.#freeBytes > freeBytesMax) this.#freeBytes -= this.#free.shift()!.length;
  }

  /** Drops the oldest quarter of the free segments, so that memory returns after a burst. */
  shrink(): void {
    for (const { length } of this.#free.splice(0, Math.ceil(this.#free.length / 4))) this.#freeBytes -= length;
  }

  #next(needed: number): Uint8Array {
    const usual = Math.min(2 * this.#current.memory.length, this.#segmentBytes);
    const bytes = Math.max(usual, 2 ** Math.ceil(Math.log2(needed)));
    const at = this.#free.findLastIndex(({ length }) => length >= bytes);
    const memory = at < 0 ? new Uint8Array(bytes) : this.#free.splice(at, 1)[0];
    if (at >= 0) this.#freeBytes -= memory.length;
    this.#retired.push(this.#current);
    this.#current = { memory, highest: this.#zxid, batch: this.#batch };
    return memory;
  }
}
