// Spreads TLS handshakes over event loop turns. Each takes milliseconds of CPU time, so a burst in one turn would stall
// existing sessions.

/** An event loop turn may start one handshake per `spanMs` of its duration, so a busy server still admits clients. */
const spanMs = 5;

export class Pacer {
  readonly #waiting: (() => void)[] = [];
  readonly #now: () => number;
  #since = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Resolves when the caller may start its handshake, in FIFO order. */
  turn(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#waiting.push(resolve) === 1) this.#schedule();
    });
  }

  #schedule(): void {
    this.#since = this.#now();
    setImmediate(() => {
      const count = Math.max(1, Math.floor((this.#now() - this.#since) / spanMs));
      for (const resolve of this.#waiting.splice(0, count)) resolve();
      if (this.#waiting.length > 0) this.#schedule();
    });
  }
}
