// The bytes that wait in one thread for clients to read them. The thread keeps its share of the limit itself: the main thread
// does not see cached replies, and hears nothing while it writes a storm of events.

import type { Link } from '../contract/effects.ts';

export class Backlogs<T extends { readonly link: Link }> {
  /** 0 means no limit. */
  bytesMax = 0;
  /** As of their last write. */
  readonly #bytes = new Map<T, number>();
  #total = 0;

  set(client: T, bytes: number): void {
    if (bytes === 0 && this.#total === 0) return;
    this.#total += bytes - (this.#bytes.get(client) ?? 0);
    if (bytes === 0) this.#bytes.delete(client);
    else this.#bytes.set(client, bytes);
  }

  get #isOver(): boolean {
    return this.bytesMax > 0 && this.#total > this.bytesMax;
  }

  /** Forgets and returns the client that holds most, if all together hold too much. */
  takeGreediest(): T | undefined {
    if (!this.#isOver) return undefined;
    let [greediest, most]: [T | undefined, number] = [undefined, 0];
    for (const client of this.#bytes.keys()) {
      const { backlog } = client.link;
      this.set(client, backlog);
      if (backlog > most) [greediest, most] = [client, backlog];
    }
    if (!this.#isOver) return undefined;
    this.set(greediest!, 0);
    return greediest;
  }
}
