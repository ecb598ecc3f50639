// Caches the parsed access rules of the applied tree.

import { sealScheme } from '../acl/schemes.ts';
import type { TreeObserver } from '../tree/data-tree.ts';
import type { ReadView } from '../tree/read-view.ts';
import { accessPath } from './document.ts';
import { AccessRules } from './rules.ts';

export class AccessKeeper implements TreeObserver {
  readonly #tree: ReadView;
  #node = -1;
  /** The parsed access rules; undefined if the tree holds none. */
  rules: AccessRules | undefined;

  constructor(tree: ReadView) {
    this.#tree = tree;
  }

  get isEnabled(): boolean {
    return this.rules?.document.enabled ?? false;
  }

  /** Reads the access rules from the tree after a snapshot was loaded. */
  loaded(): void {
    this.#read(this.#tree.find(accessPath));
  }

  created(path: string, node: number): void {
    if (path === accessPath) this.#read(node);
  }

  dataChanged(_path: string, node: number): void {
    if (node === this.#node) this.#read(node);
  }

  deleting(node: number): void {
    if (node === this.#node) this.#read(-1);
  }

  #read(node: number): void {
    const isSealed = node >= 0 && this.#tree.acl(node).at(0)?.id.scheme === sealScheme;
    this.#node = node;
    // Fail closed: a document that this version cannot parse denies all access.
    const closed = (): AccessRules => new AccessRules({ enabled: true, roles: {} });
    this.rules = isSealed ? (AccessRules.from(this.#tree.data(node), 'stored') ?? closed()) : undefined;
  }
}
