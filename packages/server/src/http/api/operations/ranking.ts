// One page of a list that is too long to be sorted or even held: its entries are offered one by one, in any order, and only
// those of the page are kept. The cursor names the last entry, so it stays valid while the list changes.

import { cursorOf, partsOfCursor } from '../common/values.ts';

/** A higher rank comes first; keys order the entries of one rank. */
type Place = readonly [rank: number, key: string];

const compare = ([rankA, keyA]: Place, [rankB, keyB]: Place): number =>
  rankB - rankA || (keyA < keyB ? -1 : Number(keyA > keyB));

export interface Paging {
  readonly cursor?: string | undefined;
  readonly limit: number;
}

export class Ranking<T> {
  readonly #limit: number;
  readonly #after: Place | undefined;
  /** Nothing behind this one can be on the page any more. */
  #worst: Place | undefined;
  #kept: { readonly place: Place; readonly item: T }[] = [];
  #total = 0;

  /** Throws ProblemError for a cursor that this server did not make. */
  constructor({ cursor, limit }: Paging) {
    this.#limit = limit;
    this.#after = cursor === undefined ? undefined : partsOfCursor<Place>(cursor, [0, '']);
  }

  /** `rank` is a whole number, not negative. */
  offer(rank: number, key: string, item: T): void {
    const place = [rank, key] as const;
    this.#total++;
    if (this.#after !== undefined && compare(place, this.#after) <= 0) return;
    if (this.#worst !== undefined && compare(place, this.#worst) > 0) return;
    if (this.#kept.push({ place, item }) > 2 * this.#limit + 1) this.#worst = this.#trim();
  }

  /** Keeps one more than the page, which tells that the list goes on. */
  #trim(): Place | undefined {
    this.#kept = this.#kept.sort((a, b) => compare(a.place, b.place)).slice(0, this.#limit + 1);
    return this.#kept.at(-1)?.place;
  }

  page(): { items: T[]; total: number; next: string | null } {
    this.#trim();
    const page = this.#kept.slice(0, this.#limit);
    const next = this.#kept.length > page.length ? cursorOf(page.at(-1)!.place) : null;
    return { items: page.map(({ item }) => item), total: this.#total, next };
  }
}
