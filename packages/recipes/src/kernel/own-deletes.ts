// Decides whether the node of a hold was deleted by the holder's own callback, which is a release, or by anyone else,
// which is a loss. The watch event can precede the reply to the delete, so the decision waits for that reply.

import { isAmbiguous } from './transient.ts';

interface Holder {
  /** Reads the node, after all earlier writes. */
  exists(): Promise<boolean>;
  released(): void;
  lost(): void;
}

export class OwnDeletes {
  readonly #holder: Holder;
  #pending = 0;
  #isMissing = false;

  constructor(holder: Holder) {
    this.#holder = holder;
  }

  /** The callback has sent a delete of the node. Never rejects. */
  async sent(outcome: Promise<unknown>): Promise<void> {
    this.#pending++;
    try {
      await outcome;
      this.#holder.released();
    } catch (error) {
      // As for `release` itself, a node that is gone after a lost reply counts as released.
      if (isAmbiguous(error) && !(await this.#holder.exists().catch(() => true))) this.#holder.released();
    }
    this.#pending--;
    if (this.#isMissing) this.missing();
  }

  /** A read has shown that the node is gone. */
  missing(): void {
    this.#isMissing = true;
    if (this.#pending === 0) this.#holder.lost();
  }
}
