// An AbortController whose signal and reason are made when somebody asks for them. Most holders of a lock never do, and on
// Node 20 a signal and the stack of an error cost as much as a request.

export class Latch {
  #controller: AbortController | null = null;
  #reason: (() => unknown) | null = null;

  get signal(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      if (this.#reason !== null) this.#controller.abort(this.#reason());
    }
    return this.#controller.signal;
  }

  /** Only the first call counts. */
  abort(reason: () => unknown = () => undefined): void {
    if (this.#reason !== null) return;
    this.#reason = reason;
    this.#controller?.abort(reason());
  }

  throwIfAborted(): void {
    if (this.#reason !== null) this.signal.throwIfAborted();
  }
}
