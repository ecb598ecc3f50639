// A consumer's index of the unclaimed items. Each change and each choice takes logarithmic time.

import { Heap } from './heap.ts';
import type { HeapEntry } from './heap.ts';
import { parseItem } from './item.ts';
import { compareItems, lacksCzxid } from './order.ts';
import type { ListedItem } from './order.ts';

export interface Candidate extends HeapEntry, ListedItem {}

export class Backlog {
  /** Each of them is in exactly one of the heaps, or unordered. */
  readonly #byName = new Map<string, Candidate>();
  readonly #due = new Heap<Candidate>(compareItems);
  readonly #delayed = new Heap<Candidate>((a, b) => a.item.due - b.item.due);
  /** Due items that cannot be picked before their czxid is read. */
  readonly #unordered = new Set<Candidate>();

  /** Due time of the next delayed item. */
  get nextDue(): number | undefined {
    return this.#delayed.first?.item.due;
  }

  /** The first due item. */
  get first(): Candidate | undefined {
    return this.#due.first;
  }

  get hasUnordered(): boolean {
    return this.#unordered.size > 0;
  }

  add(dir: string, name: string): void {
    const item = this.#byName.has(name) ? null : parseItem(name);
    if (item === null) return;
    const candidate = { dir, item, index: 0 };
    this.#byName.set(name, candidate);
    if (item.due > 0) this.#delayed.add(candidate);
    else this.#addDue(candidate);
  }

  delete(name: string): void {
    const candidate = this.#byName.get(name);
    if (candidate === undefined) return;
    this.#byName.delete(name);
    this.#due.delete(candidate);
    this.#delayed.delete(candidate);
    this.#unordered.delete(candidate);
  }

  /** Makes the items available that are due at this server time. */
  advance(now: number): void {
    for (let next = this.#delayed.first; next !== undefined && next.item.due <= now; next = this.#delayed.first) {
      this.#delayed.delete(next);
      this.#addDue(next);
    }
  }

  /** Makes the unordered items available. Those that arrive during `readCzxids` wait for the next call. */
  async order(readCzxids: (items: readonly ListedItem[]) => Promise<void>): Promise<void> {
    const candidates = [...this.#unordered];
    await readCzxids(candidates);
    for (const candidate of candidates) if (this.#unordered.delete(candidate)) this.#due.add(candidate);
  }

  /** Removes one of the first `spread` due items of the most urgent priority; `random`, from 0 to 1, says which. */
  pick(spread: number, random: number): Candidate | undefined {
    const front: Candidate[] = [];
    const priority = this.#due.first?.item.priority;
    const rank = Math.floor(random * spread);
    for (let next = this.#due.first; next !== undefined && front.length <= rank; next = this.#due.first) {
      if (next.item.priority !== priority) break;
      this.#due.delete(next);
      front.push(next);
    }
    if (front.length === 0) return undefined;
    const [picked] = front.splice(rank % front.length, 1);
    for (const other of front) this.#due.add(other);
    this.#byName.delete(picked.item.name);
    return picked;
  }

  #addDue(candidate: Candidate): void {
    (lacksCzxid(candidate) ? this.#unordered : this.#due).add(candidate);
  }
}
