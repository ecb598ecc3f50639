// A list in the order of insertion that can be read in pages while it changes. Each item gets a serial number, which is the
// cursor: a page is found by binary search, however long the list is.

export class SerialList<T> {
  #serials: number[] = [];
  /** Removed items leave `undefined` entries; the array is compacted once they make up half of it. */
  #items: (T | undefined)[] = [];
  #lastSerial = 0;
  size = 0;

  /** Appends an item and returns its serial number. */
  push(item: T): number {
    this.size++;
    this.#items.push(item);
    this.#serials.push(++this.#lastSerial);
    return this.#lastSerial;
  }

  /** Removes the item with this serial number, which must be in the list. */
  remove(serial: number): void {
    const items = this.#items;
    items[this.#indexOf(serial)] = undefined;
    if (--this.size * 2 >= items.length) return;
    this.#serials = this.#serials.filter((_, index) => items[index] !== undefined);
    this.#items = items.filter((item) => item !== undefined);
  }

  /** Up to `limit` items whose serial numbers are below `cursor`, newest first. */
  before(cursor: number, limit: number): T[] {
    const page: T[] = [];
    for (let index = this.#indexOf(cursor) - 1; index >= 0 && page.length < limit; index--) {
      const item = this.#items[index];
      if (item !== undefined) page.push(item);
    }
    return page;
  }

  /** The first index whose serial number is not below the given one. */
  #indexOf(serial: number): number {
    let [low, high] = [0, this.#serials.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#serials[middle] < serial) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
