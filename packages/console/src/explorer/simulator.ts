// The page's side of the worker: each request returns a promise. A worker that fails to start or times out is
// terminated, and the next request starts a new one.

import type { Reply, Request } from './messages.ts';

/** Timeout for a worker request. The longest scenario that a URL may contain takes only a few seconds. */
const timeoutMs = 60_000;

export class Simulator {
  readonly #createWorker: () => Worker;
  readonly #failed: (why: 'worker' | 'stuck') => void;
  readonly #waiting: { readonly resolve: (reply: Reply | undefined) => void; readonly timer: number }[] = [];
  #worker: Worker | undefined;
  #isClosed = false;

  constructor(createWorker: () => Worker, failed: (why: 'worker' | 'stuck') => void) {
    this.#createWorker = createWorker;
    this.#failed = failed;
  }

  /** Replies arrive in request order. Resolves to undefined if the worker was terminated. */
  ask(request: Request): Promise<Reply | undefined> {
    if (this.#isClosed) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#waiting.push({ resolve, timer: window.setTimeout(() => this.#fail('stuck'), timeoutMs) });
      try {
        (this.#worker ??= this.#start()).postMessage(request);
      } catch {
        this.#fail('worker');
      }
    });
  }

  #start(): Worker {
    const worker = this.#createWorker();
    worker.onerror = () => this.#fail('worker');
    worker.onmessage = ({ data }: MessageEvent<Reply>) => this.#answer(data);
    return worker;
  }

  #answer(reply: Reply | undefined): void {
    const waiting = this.#waiting.shift();
    clearTimeout(waiting?.timer);
    waiting?.resolve(reply);
  }

  #fail(why: 'worker' | 'stuck'): void {
    this.#giveUp();
    this.#failed(why);
  }

  /** Closes permanently, so that a lesson step still in progress cannot start a worker that would leak. */
  close(): void {
    this.#isClosed = true;
    this.#giveUp();
  }

  #giveUp(): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    while (this.#waiting.length > 0) this.#answer(undefined);
  }
}
