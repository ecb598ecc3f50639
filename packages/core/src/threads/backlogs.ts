// Unread reply bytes in one client thread. The thread enforces its share of the limit itself, because the main thread
// does not see cached replies, and reads no reports while it writes a burst of events.

import type { Link } from '../contract/effects.ts';

export class Backlogs<T extends { readonly link: Link }> {
  /** Limit on the total unsent output of the connections, in bytes. 0 means no limit. */
  bytesMax = 0;
  /** Unsent bytes of each client, as of the last write to its socket. */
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

  /** If unread replies exceed the memory limit, removes and returns the client with the largest backlog. */
  takeLargest(): T | undefined {
    if (!this.#isOver) return undefined;
    let [largest, most]: [T | undefined, number] = [undefined, 0];
    for (const client of this.#bytes.keys()) {
      const { backlog } = client.link;
      this.set(client, backlog);
      if (backlog > most) [largest, most] = [client, backlog];
    }
    if (!this.#isOver) return undefined;
    this.set(largest!, 0);
    return largest;
  }
}
