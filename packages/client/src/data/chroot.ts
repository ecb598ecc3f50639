// The prefix under which a client sees the tree: the chroot of its connection string and the scopes below it.

import { pathProblem } from '@corral/protocol';

export class Root {
  /** The path prefix, without a trailing slash; `''` if the client sees the whole tree. */
  readonly prefix: string;

  constructor(prefix: string) {
    this.prefix = prefix;
  }

  /** Converts a client path to a server path. Throws a TypeError if it is invalid. */
  full(path: string, sequential = false): string {
    // Validate with a digit appended: a sequential path may end in a slash, since the server adds the number.
    const problem = pathProblem(sequential ? `${path}0` : path);
    if (problem !== undefined) throw new TypeError(`invalid path "${path}": ${problem}`);
    if (this.prefix === '') return path;
    // A sequential create of "/" keeps the slash, so that the node becomes a child of the prefix, not a sibling.
    return path === '/' && !sequential ? this.prefix : this.prefix + path;
  }

  /** Converts a server path to a client path. A path outside the prefix is returned unchanged. */
  local(path: string): string {
    return this.prefix === '' || !this.holds(path) ? path : path.slice(this.prefix.length) || '/';
  }

  /** True if a server path is the prefix itself or lies below it. */
  holds(path: string): boolean {
    return this.prefix === '' || path === this.prefix || path.startsWith(`${this.prefix}/`);
  }

  below(path: string): Root {
    return path === '/' ? this : new Root(this.full(path));
  }
}
