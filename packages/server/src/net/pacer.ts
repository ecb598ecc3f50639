// Spreads expensive work over the turns of the event loop. A TLS handshake takes milliseconds of the only thread, so a burst
// of them in one turn would hold up every session that is already there.

/** However long the turns take, one caller goes on for each such span, so a busy server still lets new clients in. */
const spanMs = 5;

export class Pacer {
  readonly #waiting: (() => void)[] = [];
  readonly #now: () => number;
  #since = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Resolves in the order of the calls. */
  turn(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#waiting.push(resolve) === 1) this.#plan();
    });
  }

  #plan(): void {
    this.#since = this.#now();
    setImmediate(() => {
      const count = Math.max(1, Math.floor((this.#now() - this.#since) / spanMs));
      for (const resolve of this.#waiting.splice(0, count)) resolve();
      if (this.#waiting.length > 0) this.#plan();
    });
  }
}
