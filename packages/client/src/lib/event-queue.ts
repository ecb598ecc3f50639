// Adapts a listener to `for await` by buffering its events.

import { deferred } from './util.ts';
import type { Deferred } from './util.ts';

export class EventQueue<T> implements AsyncIterableIterator<T, undefined> {
  /** Buffered events by key, in order of first arrival. A new event replaces the one with the same key. */
  readonly #waiting = new Map<unknown, T>();
  readonly #readers: Deferred<IteratorResult<T, undefined>>[] = [];
  readonly #onReturn: () => void;
  readonly #max: number;
  #ended = false;
  #failure: { readonly error: unknown } | null = null;

  /** `onReturn` runs once when the consumer leaves its loop. Beyond `max` waiting events the oldest are dropped. */
  constructor(onReturn: () => void = () => undefined, max = Infinity) {
    this.#onReturn = onReturn;
    this.#max = max;
  }

  get size(): number {
    return this.#waiting.size;
  }

  /** The buffered event with this key. */
  waiting(key: unknown): T | undefined {
    return this.#waiting.get(key);
  }

  /** Adds an event. It replaces a buffered event with the same key; without a key, it replaces none. */
  push(item: T, key: unknown = {}): void {
    if (this.#ended) return;
    const reader = this.#readers.shift();
    if (reader !== undefined) return reader.resolve({ done: false, value: item });
    this.#waiting.set(key, item);
    if (this.#waiting.size > this.#max) this.#take();
  }

  clear(): void {
    this.#waiting.clear();
  }

  /** Ends the queue: the consumer's `for await` loop finishes after the buffered events. */
  end(): void {
    this.#ended = true;
    for (const reader of this.#readers.splice(0)) reader.resolve({ done: true, value: undefined });
  }

  /** Ends the queue with an error, which the consumer's loop throws after the buffered events. */
  fail(error: unknown): void {
    if (this.#ended) return;
    const reader = this.#readers.shift();
    if (reader === undefined) this.#failure = { error };
    else reader.reject(error);
    this.end();
  }

  next(): Promise<IteratorResult<T, undefined>> {
    if (this.#waiting.size > 0) return Promise.resolve({ done: false, value: this.#take() });
    if (this.#failure !== null) {
      const { error } = this.#failure;
      this.#failure = null;
      return Promise.reject(error);
    }
    if (this.#ended) return Promise.resolve({ done: true, value: undefined });
    const reader = deferred<IteratorResult<T, undefined>>();
    this.#readers.push(reader);
    return reader.promise;
  }

  #take(): T {
    const [key, item] = this.#waiting.entries().next().value!;
    this.#waiting.delete(key);
    return item;
  }

  return(): Promise<IteratorResult<T, undefined>> {
    this.clear();
    this.end();
    this.#onReturn();
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
