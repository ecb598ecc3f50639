// Limits how much work of one kind runs at once. The rest waits, in order.

/** Adds a function to `waiting`, and resolves when that is called. Rejects if the signal comes first. Either removes it. */
export function waitIn(waiting: Set<() => void>, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const leave = (): void => {
      waiting.delete(wake);
      reject(signal!.reason as Error);
    };
    const wake = (): void => {
      waiting.delete(wake);
      signal?.removeEventListener('abort', leave);
      resolve();
    };
    waiting.add(wake);
    signal?.addEventListener('abort', leave, { once: true });
  });
}

export class Turns {
  readonly #runningMax: number;
  readonly #waiting = new Set<() => void>();
  #running = 0;

  constructor(runningMax = 1) {
    this.#runningMax = runningMax;
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  /** `work` must not wait for another turn of this object. The signal ends only the wait. */
  async run<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    if (this.#running < this.#runningMax) this.#running++;
    else await waitIn(this.#waiting, signal);
    try {
      return await work();
    } finally {
      const [next] = this.#waiting;
      if (this.#waiting.size === 0) this.#running--;
      else next();
    }
  }
}
