// The newest records of ended sessions, as text in one preallocated buffer. As objects they would take 10 MB of the heap,
// and lengthen every garbage collection.

export const endedMax = 10_000;
const bucketCount = 1 << 14;
/** Records are packed in batches: one at a time, between system calls, the code runs with a cold CPU cache. */
export const batchSize = 50;

const key = new BigInt64Array(1);
const keyHalves = new Int32Array(key.buffer);

function bucketOf(id: bigint): number {
  key[0] = id;
  return Math.imul(keyHalves[0] ^ keyHalves[1], 0x9e3779b1) >>> Math.clz32(bucketCount - 1);
}

export interface Packing<T> {
  /** Room for the text of a usual record. A longer text stays in the heap. */
  readonly slotBytes: number;
  /** Undefined while the record may still change in place. */
  pack(record: T): string | undefined;
  unpack(text: string, id: bigint, serial: number): T;
}

/** Each record has a serial number from 1, which is also the cursor for pages. */
export class SessionRing<T extends object> {
  size = 0;
  readonly #packing: Packing<T>;
  readonly #bytes: Buffer;
  readonly #lengths = new Uint16Array(endedMax);
  readonly #ids = new BigInt64Array(endedMax);
  /** By slot, the records that are not in the buffer. */
  readonly #inHeap = new Array<T | string | undefined>(endedMax);
  /** Hash chains of serial numbers, newest first. A chain ends at an evicted serial, so eviction need not unlink. */
  readonly #newest = new Float64Array(bucketCount);
  readonly #older = new Float64Array(endedMax);
  #last = 0;
  /** The last serial number of the newest batch. */
  #packed = 0;

  constructor(packing: Packing<T>) {
    this.#packing = packing;
    this.#bytes = Buffer.allocUnsafeSlow(endedMax * packing.slotBytes);
  }

  /** Adds a record, in place of the oldest one if the ring is full. Returns its serial number. */
  push(id: bigint, record: T): number {
    if (this.#last - this.#packed === batchSize) this.#packBatch();
    const [slot, bucket] = [++this.#last % endedMax, bucketOf(id)];
    if (!this.#isUsed(slot)) this.size++;
    this.#ids[slot] = id;
    this.#older[slot] = this.#newest[bucket];
    this.#newest[bucket] = this.#last;
    this.update(this.#last, record);
    return this.#last;
  }

  #packBatch(): void {
    while (this.#packed < this.#last) {
      const record = this.#inHeap[++this.#packed % endedMax];
      if (typeof record === 'object') this.update(this.#packed, record);
    }
  }

  /** Stores a change to the record that `find` has just returned. */
  update(serial: number, record: T): void {
    const [slot, { slotBytes }] = [serial % endedMax, this.#packing];
    const text = serial > this.#packed ? undefined : this.#packing.pack(record);
    const fits = text !== undefined && Buffer.byteLength(text) <= slotBytes;
    this.#lengths[slot] = fits ? this.#bytes.write(text, slot * slotBytes) : 0;
    this.#inHeap[slot] = fits ? undefined : (text ?? record);
  }

  remove(id: bigint): void {
    const serial = this.#serialOf(id);
    if (serial === undefined) return;
    this.#lengths[serial % endedMax] = 0;
    this.#inHeap[serial % endedMax] = undefined;
    this.size--;
  }

  /** The newest record of a session. */
  find(id: bigint): T | undefined {
    const serial = this.#serialOf(id);
    return serial === undefined ? undefined : this.#at(serial);
  }

  /** Up to `limit` records whose serial numbers are below `cursor`, newest first. */
  before(cursor: number, limit: number): T[] {
    const page: T[] = [];
    for (let serial = Math.min(cursor - 1, this.#last); this.#isKept(serial) && page.length < limit; serial--)
      if (this.#isUsed(serial % endedMax)) page.push(this.#at(serial));
    return page;
  }

  #serialOf(id: bigint): number | undefined {
    for (let serial = this.#newest[bucketOf(id)]; this.#isKept(serial); serial = this.#older[serial % endedMax])
      if (this.#ids[serial % endedMax] === id && this.#isUsed(serial % endedMax)) return serial;
    return undefined;
  }

  #at(serial: number): T {
    const slot = serial % endedMax;
    const start = slot * this.#packing.slotBytes;
    const stored = this.#inHeap[slot] ?? this.#bytes.toString('utf8', start, start + this.#lengths[slot]);
    return typeof stored === 'string' ? this.#packing.unpack(stored, this.#ids[slot], serial) : stored;
  }

  #isKept(serial: number): boolean {
    return serial > Math.max(0, this.#last - endedMax);
  }

  #isUsed(slot: number): boolean {
    return this.#lengths[slot] > 0 || this.#inHeap[slot] !== undefined;
  }
}
