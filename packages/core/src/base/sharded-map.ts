// A Map for millions of strings. V8 rehashes a whole Map when it grows or shrinks, which blocks the event loop for about
// 0.1 µs an entry. So only the first entries share one, and the others are spread over many.

const firstSizeMax = 8192;
const shardBits = 8;

export class ShardedMap<V> implements Iterable<[string, V]> {
  readonly #first = new Map<string, V>();
  /** Entries never move between the Maps, so an iteration survives changes as that of a Map does. */
  #shards: Map<string, V>[] | undefined;
  #size = 0;
  /** Callers look a key up several times in a row, so its hash is kept. */
  #lastKey = '';
  #lastShard = shardOf('');

  get size(): number {
    return this.#size;
  }

  get(key: string): V | undefined {
    return this.#mapOf(key).get(key);
  }

  has(key: string): boolean {
    return this.#mapOf(key).has(key);
  }

  set(key: string, value: V): void {
    const map = this.#mapOf(key);
    const before = map.size;
    this.#size += map.set(key, value).size - before;
  }

  delete(key: string): void {
    if (this.#mapOf(key).delete(key)) this.#size--;
  }

  *[Symbol.iterator](): Iterator<[string, V]> {
    yield* this.#first;
    for (const shard of this.#shards ?? []) yield* shard;
  }

  /** The Map that has the key, or would get it. While any shard has entries, the first Map gets no new ones. */
  #mapOf(key: string): Map<string, V> {
    const first = this.#first;
    if ((this.#size === first.size && first.size < firstSizeMax) || first.has(key)) return first;
    if (key !== this.#lastKey) {
      this.#lastKey = key;
      this.#lastShard = shardOf(key);
    }
    this.#shards ??= Array.from({ length: 1 << shardBits }, () => new Map<string, V>());
    return this.#shards[this.#lastShard];
  }
}

/** Needs no secret seed: keys that were chosen to share a shard are no slower than in a single Map. */
function shardOf(key: string): number {
  let hash = 0;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash + key.charCodeAt(at), 0x9e3779b1);
  return hash >>> (32 - shardBits);
}
