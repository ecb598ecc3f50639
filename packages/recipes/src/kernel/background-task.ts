// Background work of a recipe: it repeats one step until its owner ends it, or until it fails. Both ends are reported
// to waiting callers.

import type { Client } from '@corral/client/core';
import { toError } from './errors.ts';
import { Bell, Vigil } from './waiter.ts';

export class Upkeep {
  /** For the step to say that there is news; the last ring is the end. */
  readonly bell = new Bell();
  readonly #stop = new AbortController();
  readonly #done: Promise<void>;
  #wake: () => void = () => undefined;
  #failure: Error | null = null;

  /** Begins at once. The step waits for the next ring of its vigil itself, so that it may also look again without one. */
  constructor(zk: Client, path: string, step: (vigil: Vigil) => Promise<void>) {
    this.#done = this.#run(zk, path, step);
  }

  /** The error that ended the work; null while it runs, and after a regular end. */
  get failure(): Error | null {
    return this.#failure;
  }

  /** Its owner has changed something. */
  wake(): void {
    this.#wake();
  }

  /** Resolves when nothing of it runs any more. */
  async end(): Promise<void> {
    this.#stop.abort();
    await this.#done;
  }

  async #run(zk: Client, path: string, step: (vigil: Vigil) => Promise<void>): Promise<void> {
    try {
      using vigil = new Vigil(zk, path, this.#stop.signal);
      this.#wake = vigil.ring;
      for (;;) await step(vigil);
    } catch (error) {
      this.#failure = this.#stop.signal.aborted ? null : toError(error);
    }
    this.bell.finish(this.#failure);
  }
}
