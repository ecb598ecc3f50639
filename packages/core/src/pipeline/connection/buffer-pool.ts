// Pool of buffers for partly received requests. A stream of large writes needs one at nearly every socket read, and
// allocating each would cost zeroing and garbage collection.

/** Size of the largest buffer that the pool keeps for reuse. */
export const pooledBytesMax = 1 << 18;
/** Buffers per size class, which bounds the pool at 4 MB. */
const buffersMax = 8;

const powerFor = (bytes: number): number => 32 - Math.clz32(bytes - 1);

export class BufferPool {
  readonly #byPower = Array.from({ length: powerFor(pooledBytesMax) + 1 }, (): Uint8Array[] => []);

  /** A buffer of `bytes` (1 to `pooledBytesMax`) rounded up to a power of two. It is not zeroed. */
  take(bytes: number): Uint8Array {
    const power = powerFor(bytes);
    return this.#byPower[power].pop() ?? new Uint8Array(1 << power);
  }

  /** Returns an unused buffer to the pool. It must come from `take` or exceed `pooledBytesMax`. */
  give(buffer: Uint8Array | undefined): void {
    if (buffer === undefined || buffer.length > pooledBytesMax) return;
    const free = this.#byPower[powerFor(buffer.length)];
    if (free.length < buffersMax) free.push(buffer);
  }
}
