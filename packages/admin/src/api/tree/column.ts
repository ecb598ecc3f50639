// One number per znode, for the duration of a scan. Pages are allocated on first write, because zeroing an array for a
// million nodes would stall, and a few of them trigger a full garbage collection.

const pageBits = 12;
const inPage = (1 << pageBits) - 1;

/** Stores one number per znode, addressed by the node's index in the tree. Unset entries are 0. */
export class Column {
  readonly #pages: (Int32Array | Float64Array | undefined)[] = [];
  readonly #Page: Int32ArrayConstructor | Float64ArrayConstructor;

  /** `Page` is the typed array class used for storage. It must be able to represent every stored value. */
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
