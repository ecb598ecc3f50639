// Backpressure on the bytes queued for a client thread. One step can produce gigabytes of watch events, so the main
// thread blocks until the thread catches up. A client thread never blocks on the main thread.

const bytesMax = 32 << 20;
/** Longest time that the main thread blocks on a client thread. While blocked, it cannot see the thread crash. */
const waitMsMax = 1000;

export class Transit {
  readonly memory: SharedArrayBuffer;
  readonly #bytes: Int32Array;

  constructor(memory = new SharedArrayBuffer(4)) {
    this.memory = memory;
    this.#bytes = new Int32Array(memory);
  }

  /** Counts a batch that the main thread is about to send. Blocks while the queue is over its limit. */
  enter(bytes: number): void {
    for (let now; (now = Atomics.load(this.#bytes, 0)) > bytesMax;)
      if (Atomics.wait(this.#bytes, 0, now, waitMsMax) === 'timed-out') break;
    Atomics.add(this.#bytes, 0, bytes);
  }

  /** Called by the client thread after it has processed a batch. Wakes the main thread if it is blocked. */
  leave(bytes: number): void {
    if (Atomics.sub(this.#bytes, 0, bytes) > bytesMax) Atomics.notify(this.#bytes, 0);
  }
}
