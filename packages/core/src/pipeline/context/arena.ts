// Keeps the data of writes in flight, and the requests that wait behind them: a request lies in memory that the next bytes
// from the network overwrite. Many small copies share one chunk, which is garbage as soon as none of them is needed.

const chunkBytes = 65536;
/** Up to here a loop is faster than the view that `set` needs. */
const loopBytesMax = 64;

export class Arena {
  #chunk = new Uint8Array(0);
  #used = 0;
  /** The memory that holds the last copy. */
  latest = this.#chunk;

  /** Copies bytes[start, end) without making an object, and returns where the copy begins in `latest`. */
  keep(bytes: Uint8Array, start: number, end: number): number {
    const at = this.#reserve(end - start);
    const { latest } = this;
    if (end - start > loopBytesMax) latest.set(bytes.subarray(start, end), at);
    else for (let from = start, to = at; from < end;) latest[to++] = bytes[from++];
    return at;
  }

  copy(bytes: Uint8Array | null): Uint8Array | null {
    if (bytes === null || bytes.length === 0) return bytes;
    const at = this.#reserve(bytes.length);
    this.latest.set(bytes, at);
    return this.latest.subarray(at, at + bytes.length);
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
