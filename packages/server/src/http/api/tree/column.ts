// A number for each node of the tree, for the length of one scan. One array for a million nodes would be cleared in one go,
// and a few of them make V8 collect the whole heap, so the memory comes in pages, as it is written to.

const pageBits = 12;
const inPage = (1 << pageBits) - 1;

/** Numbers by the index of a node; all are 0 at first. */
export class Column {
  readonly #pages: (Int32Array | Float64Array | undefined)[] = [];
  readonly #Page: Int32ArrayConstructor | Float64ArrayConstructor;

  /** `Page` has to hold every number that is stored. */
  constructor(Page: Int32ArrayConstructor | Float64ArrayConstructor = Int32Array) {
    this.#Page = Page;
  }

  get(node: number): number {
    return this.#pages[node >> pageBits]?.[node & inPage] ?? 0;
  }

  set(node: number, value: number): void {
    (this.#pages[node >> pageBits] ??= new this.#Page(1 << pageBits))[node & inPage] = value;
  }

  add(node: number, amount: number): void {
    if (amount !== 0) this.set(node, this.get(node) + amount);
  }
}
