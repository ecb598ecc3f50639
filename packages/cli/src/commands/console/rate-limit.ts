// One token bucket for all scans of a cluster.

import { setTimeout as sleep } from 'node:timers/promises';

const burstMs = 100;
const windowMax = 64;

/** A large reply counts as several requests. */
export const costOf = ({ bytes = 0, children = 0 }): number => 1 + Math.floor(bytes / 8192 + children / 256);

export class RateLimit {
  /** The number of requests that one scan may have in flight. */
  readonly window: number;
  readonly #intervalMs: number;
  #freeAt = 0;

  constructor(perSecond: number) {
    this.#intervalMs = 1000 / perSecond;
    this.window = Math.min(windowMax, Math.ceil(burstMs / this.#intervalMs));
  }

  /** Waits until the earlier requests are paid for. Rejects with the reason of `signal`. */
  async take(cost: number, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    const now = performance.now();
    const startAt = Math.max(this.#freeAt, now - burstMs);
    this.#freeAt = startAt + cost * this.#intervalMs;
    if (startAt <= now) return;
    await sleep(startAt - now, undefined, { signal }).catch(() => (this.#freeAt -= cost * this.#intervalMs));
    signal?.throwIfAborted();
  }

  /** Runs `work` for all items, a window at a time. */
  async map<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
    const results: R[] = [];
    for (let at = 0; at < items.length; at += this.window)
      results.push(...(await Promise.all(items.slice(at, at + this.window).map(work))));
    return results;
  }
}
