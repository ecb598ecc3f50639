// Remembers which deletes fired a session's watches, so that a restore can name the clients that saw a delete.

const entriesMax = 8;
const prefixLengthMax = 256;

interface Entry {
  /** Each of the deleted paths, with a slash appended, starts with it. */
  readonly prefix: string;
  /** The newest of these deletes. */
  zxid: number;
}

/** Merges similar paths to stay small. So it may report a delete in a neighboring subtree, but never misses one. */
export class SeenDeletes {
  readonly #entries: Entry[] = [];

  add(path: string, zxid: number): void {
    // Copy the start of a long path, because a slice would keep all of it in memory.
    const prefix = path.length < prefixLengthMax ? `${path}/` : path.slice(0, prefixLengthMax).split('').join('');
    const known = this.#entries.find((entry) => prefix.startsWith(entry.prefix));
    if (known !== undefined) known.zxid = zxid;
    else if (this.#entries.push({ prefix, zxid }) > entriesMax) this.#mergeClosest();
  }

  /** True if the session saw a delete at, below or above `top` after the zxid `after`. */
  includes(top: string, after: number): boolean {
    const wanted = top === '/' ? top : `${top}/`;
    return this.#entries.some(
      ({ prefix, zxid }) => zxid > after && (prefix.startsWith(wanted) || wanted.startsWith(prefix)),
    );
  }

  #mergeClosest(): void {
    const entries = this.#entries.sort((a, b) => (a.prefix < b.prefix ? -1 : 1));
    const shared = entries.slice(1).map(({ prefix }, at) => sharedLength(prefix, entries[at].prefix));
    const at = shared.indexOf(Math.max(...shared));
    const zxid = Math.max(entries[at].zxid, entries[at + 1].zxid);
    entries.splice(at, 2, { prefix: entries[at].prefix.slice(0, shared[at]), zxid });
  }
}

/** The length of the common prefix, up to its last slash. */
function sharedLength(a: string, b: string): number {
  let length = 1;
  while (length < a.length && a[length] === b[length]) length++;
  return a.lastIndexOf('/', length - 1) + 1;
}
