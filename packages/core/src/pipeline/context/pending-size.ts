// The size of the tree after all writes in flight. Data that the server writes itself, in quota statistics and
// /zookeeper/config, counts once it is applied.

import { encodeText, isAscii, openAcl, isOpenAcl } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { ChurnMap } from '../../base/churn-map.ts';
import type { ReadView } from '../../tree/read-view.ts';
import { aclBytes, nodeBytes } from '../../tree/tree-size.ts';
import type { Growth } from '../connection/connection.ts';

/** The size of a node without its ACL. */
export const sizeOfNode = (path: string, dataLength: number): number =>
  nodeBytes + (isAscii(path) ? path.length : encodeText(path).length) + dataLength;

export class PendingSize {
  readonly #tree: ReadView;
  // The sums over the writes in flight.
  #bytes = 0;
  readonly #references = new ChurnMap<string, number>();
  #current: Growth = { bytes: 0, references: undefined };

  constructor(tree: ReadView) {
    this.#tree = tree;
  }

  /** The size before the current request. */
  get before(): number {
    return this.#tree.sizeBytes + this.#bytes;
  }

  /** The net growth by the current request. */
  get growth(): number {
    return this.#current.bytes;
  }

  get isSettled(): boolean {
    return this.#bytes === 0 && this.#references.size === 0;
  }

  /** Starts a request, or forgets its changes so far. */
  reset(): void {
    this.#current = { bytes: 0, references: undefined };
  }

  add(bytes: number): void {
    this.#current.bytes += bytes;
  }

  /** An ACL counts from its first reference to its last. */
  refer(acl: readonly Acl[], change: number): void {
    if (acl === openAcl || isOpenAcl(acl)) return;
    const { acls } = this.#tree;
    const key = acls.keyOf(acl);
    const own = (this.#current.references ??= new Map<string, number>());
    const earlier = own.get(key) ?? 0;
    own.set(key, earlier + change);
    const references = acls.referencesOf(key) + (this.#references.get(key) ?? 0) + earlier;
    if (references === 0 || references + change === 0) this.add(Math.sign(change) * aclBytes(acl));
  }

  /** Removes nodes of the applied tree. There may be a hundred thousand, so it builds no path. */
  removeAll(nodes: readonly number[]): void {
    const tree = this.#tree;
    const uses = new Map<readonly Acl[], number>();
    for (const node of nodes) {
      this.add(-(nodeBytes + tree.pathLength(node) + Math.max(0, tree.dataLength(node))));
      if (!tree.isOpen(node)) uses.set(tree.acl(node), (uses.get(tree.acl(node)) ?? 0) + 1);
    }
    for (const [acl, count] of uses) this.refer(acl, -count);
  }

  /** Counts the current request as in flight, until its result is passed to `applied`. */
  proposed(): Growth {
    this.#count(this.#current, 1);
    return this.#current;
  }

  applied(growth: Growth): void {
    this.#count(growth, -1);
  }

  #count({ bytes, references }: Growth, sign: 1 | -1): void {
    this.#bytes += sign * bytes;
    if (references === undefined) return;
    for (const [key, change] of references) {
      const sum = (this.#references.get(key) ?? 0) + sign * change;
      if (sum === 0) this.#references.delete(key);
      else this.#references.set(key, sum);
    }
  }
}
