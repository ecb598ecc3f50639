// A doubly linked list, for entries that come and go with every request. A Map or a Set is no substitute: V8 links each table
// that it outgrows to the next one, so once one is old, all later ones survive the minor collections, with their entries.

export interface Linked<T> {
  previous: T | null;
  next: T | null;
}

export class Chain<T extends Linked<T>> {
  first: T | null = null;
  last: T | null = null;

  push(entry: T): void {
    entry.previous = this.last;
    if (this.last === null) this.first = entry;
    else this.last.next = entry;
    this.last = entry;
  }

  /** The entry must be in this chain. */
  remove(entry: T): void {
    const { previous, next } = entry;
    if (previous === null) this.first = next;
    else previous.next = next;
    if (next === null) this.last = previous;
    else next.previous = previous;
    // A dead entry that has grown old would keep its neighbors alive.
    entry.previous = null;
    entry.next = null;
  }
}
