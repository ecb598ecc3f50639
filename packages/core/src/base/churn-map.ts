// A Map for entries that come and go by the thousand. V8 links each discarded table of a Map to its successor. Once one
// is in the old generation, all later ones are promoted too, with every value that they held. A copy ends that chain.

/** `set` copies the Map once the deletions since the last copy exceed this number plus twice its size. */
const copiedAfter = 256;

/** `set` may replace the underlying Map, so an iterator created before it may miss later changes. */
export class ChurnMap<K, V> implements ReadonlyMap<K, V> {
  #map = new Map<K, V>();
  #deleted = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  has(key: K): boolean {
    return this.#map.has(key);
  }

  set(key: K, value: V): void {
    if (this.#deleted > copiedAfter + 2 * this.#map.size) {
      this.#map = new Map(this.#map);
      this.#deleted = 0;
    }
    this.#map.set(key, value);
  }

  delete(key: K): boolean {
    this.#deleted++;
    return this.#map.delete(key);
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    this.#map.forEach(visit);
  }

  keys(): MapIterator<K> {
    return this.#map.keys();
  }

  values(): MapIterator<V> {
    return this.#map.values();
  }

  entries(): MapIterator<[K, V]> {
    return this.#map.entries();
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.#map.entries();
  }
}
