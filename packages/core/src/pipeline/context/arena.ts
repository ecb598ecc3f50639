// Holds copies of deferred requests, because the next socket read overwrites the receive buffer. Small
// copies share a chunk, which is garbage collected once none of them is referenced.

const chunkBytes = 65536;
/** Up to this size, a loop is faster than creating a view for `set`. */
const loopBytesMax = 64;

export class Arena {
  #chunk = new Uint8Array(0);
  #used = 0;
  /** The buffer that holds the most recently copied bytes. */
  latest = this.#chunk;

  /** Copies bytes[start, end) without making an object, and returns where the copy begins in `latest`. */
  keep(bytes: Uint8Array, start: number, end: number): number {
    const at = this.#reserve(end - start);
    const { latest } = this;
    if (end - start > loopBytesMax) latest.set(bytes.subarray(start, end), at);
    else for (let from = start, to = at; from < end;) latest[to++] = bytes[from++];
    return at;
  }

  #reserve(count: number): number {
    if (count > chunkBytes / 4) {
      this.latest = new Uint8Array(count);
      return 0;
    }
    if (this.#used + count > this.#chunk.length) {
      this.#chunk = new Uint8Array(chunkBytes);
      this.#used = 0;
    }
    this.latest = this.#chunk;
    this.#used += count;
    return this.#used - count;
  }
}
