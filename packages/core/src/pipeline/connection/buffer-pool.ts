// Buffers for requests that have not arrived completely. A stream of large writes needs one at nearly every read, and new
// memory of that size has to be cleared, and brings the next garbage collection nearer.

/** Larger buffers are not kept. */
export const spareBytesMax = 1 << 18;
/** Of each size; that makes 4 MB at most. */
const sparesMax = 8;

const powerFor = (bytes: number): number => 32 - Math.clz32(bytes - 1);

export class Spares {
  readonly #byPower = Array.from({ length: powerFor(spareBytesMax) + 1 }, (): Uint8Array[] => []);

  /** Room for 1 to `spareBytesMax` bytes, and less than twice as many. It may hold old bytes. */
  take(bytes: number): Uint8Array {
    const power = powerFor(bytes);
    return this.#byPower[power].pop() ?? new Uint8Array(1 << power);
  }

  /** Nobody looks at this buffer any more. It came from `take`, unless it is larger than those. */
  give(buffer: Uint8Array | undefined): void {
    if (buffer === undefined || buffer.length > spareBytesMax) return;
    const spares = this.#byPower[powerFor(buffer.length)];
    if (spares.length < sparesMax) spares.push(buffer);
  }
}
