// Finds the ancestors of a path that are in a set. Hashing every ancestor is quadratic in the path length, and a multi
// may change hundreds of nodes a thousand levels deep, so results are cached per parent.

import { parentPath } from './paths.ts';

/** A linked list of the set's paths that cover a node, from the deepest up to the root. */
export interface Covering {
  readonly path: string;
  readonly above: Covering | undefined;
}

interface Member {
  /** The string instance that was added first. Map lookups with it match by identity, without comparing characters. */
  readonly path: string;
  count: number;
}

/** Total length of cached paths at which the cache is cleared. */
const keptLengthMax = 1 << 20;

export class PathSet {
  readonly #members = new Map<string, Member>();
  /** Cached results by parent path. Cleared whenever the set changes. */
  readonly #found = new Map<string, Covering | undefined>();
  #keptLength = 0;

  get size(): number {
    return this.#members.size;
  }

  /** Adds a path. Paths are reference-counted: each `add` needs its own `delete`. */
  add(path: string): void {
    const member = this.#members.get(path);
    if (member !== undefined) member.count++;
    else {
      this.#members.set(path, { path, count: 1 });
      this.#forget();
    }
  }

  delete(path: string): void {
    const member = this.#members.get(path);
    if (member === undefined || --member.count > 0) return;
    this.#members.delete(path);
    this.#forget();
  }

  /** Finds the members of the set that equal `path` or are its ancestors, deepest first. */
  covering(path: string): Covering | undefined {
    const missing: string[] = [];
    let at = path;
    for (; at !== '/' && !this.#found.has(at); at = parentPath(at)) missing.push(at);
    let covering = at === '/' ? this.#with(at, undefined) : this.#found.get(at);
    if (missing.length > 1) this.#makeRoom(path.length);
    for (let i = missing.length - 1; i >= 0; i--) {
      covering = this.#with(missing[i], covering);
      if (i > 0) this.#found.set(missing[i], covering);
    }
    return covering;
  }

  #with(path: string, above: Covering | undefined): Covering | undefined {
    const member = this.#members.get(path);
    return member === undefined ? above : { path: member.path, above };
  }

  #makeRoom(length: number): void {
    if (this.#keptLength + length > keptLengthMax) this.#forget();
    this.#keptLength += length;
  }

  #forget(): void {
    this.#found.clear();
    this.#keptLength = 0;
  }
}
