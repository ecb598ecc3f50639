// One direction of a connection: delivers chunks in order, and buffers them while it is held.

/** Reasons to stall delivery: server backpressure, an injected fault, a partition, or a paused server. */
export type Holder = 'server' | 'fault' | 'cut' | 'pause';

/** Bytes in transit; null marks the end of the connection. */
type Chunk = Uint8Array | null;

export class Pipe {
  readonly #deliver: (chunk: Chunk) => void;
  readonly #chunks: Chunk[] = [];
  readonly #holders = new Set<Holder>();
  #isDelivering = false;
  bytes = 0;

  constructor(deliver: (chunk: Chunk) => void) {
    this.#deliver = deliver;
  }

  push(chunk: Chunk): void {
    this.#chunks.push(chunk);
    this.bytes += chunk?.length ?? 0;
    this.#pump();
  }

  /** Returns a chunk to the front of the pipe. */
  putBack(chunk: Chunk): void {
    this.#chunks.unshift(chunk);
    this.bytes += chunk?.length ?? 0;
  }

  hold(holder: Holder): void {
    this.#holders.add(holder);
  }

  release(holder: Holder): void {
    if (this.#holders.delete(holder)) this.#pump();
  }

  clear(): void {
    this.#chunks.length = 0;
    this.bytes = 0;
  }

  #pump(): void {
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    while (this.#holders.size === 0) {
      const chunk = this.#chunks.shift();
      if (chunk === undefined) break;
      this.bytes -= chunk?.length ?? 0;
      this.#deliver(chunk);
    }
    this.#isDelivering = false;
  }
}
