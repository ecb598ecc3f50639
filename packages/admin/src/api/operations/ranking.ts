// Top-k pagination for lists that are too long to sort or hold in memory. Entries are offered in any order. The cursor
// is the sort key of the last entry, so it stays valid while the list changes.

import { cursorOf, partsOfCursor } from '../common/values.ts';

/** A higher rank comes first; keys order the entries of one rank. */
type SortKey = readonly [rank: number, key: string];

const compare = ([rankA, keyA]: SortKey, [rankB, keyB]: SortKey): number =>
  rankB - rankA || (keyA < keyB ? -1 : Number(keyA > keyB));

export interface Paging {
  readonly cursor?: string | undefined;
  readonly limit: number;
}

export class Ranking<T> {
  readonly #limit: number;
  readonly #after: SortKey | undefined;
  /** Cutoff for the page being collected: entries that sort after this key are discarded. */
  #worst: SortKey | undefined;
  #kept: { readonly sortKey: SortKey; readonly item: T }[] = [];
  #total = 0;

  /** Throws ProblemError for a cursor that this server did not make. */
  constructor({ cursor, limit }: Paging) {
    this.#limit = limit;
    this.#after = cursor === undefined ? undefined : partsOfCursor<SortKey>(cursor, [0, '']);
  }

  /** Considers `item` for the page, ordered by `rank` (a non-negative integer) and then by `key`. */
  offer(rank: number, key: string, item: T): void {
    const sortKey = [rank, key] as const;
    this.#total++;
    if (this.#after !== undefined && compare(sortKey, this.#after) <= 0) return;
    if (this.#worst !== undefined && compare(sortKey, this.#worst) > 0) return;
    if (this.#kept.push({ sortKey, item }) > 2 * this.#limit + 1) this.#worst = this.#trim();
  }

  /** Discards entries beyond the page size, but keeps one extra to detect whether there is a next page. */
  #trim(): SortKey | undefined {
    this.#kept = this.#kept.sort((a, b) => compare(a.sortKey, b.sortKey)).slice(0, this.#limit + 1);
    return this.#kept.at(-1)?.sortKey;
  }

  page(): { items: T[]; total: number; next: string | null } {
    this.#trim();
    const page = this.#kept.slice(0, this.#limit);
    const next = this.#kept.length > page.length ? cursorOf(page.at(-1)!.sortKey) : null;
    return { items: page.map(({ item }) => item), total: this.#total, next };
  }
}
