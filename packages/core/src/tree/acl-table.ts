// Deduplicated, reference-counted ACLs. Nodes refer to them by id, as in snapshots. The open ACL is -1 and has no
// entry. Ids are never reused, so that a snapshot in progress can resolve them later.

import type { Acl } from '@corral/protocol';
import { ProtocolError, isOpenAcl, openAcl } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import { aclBytes } from './tree-size.ts';

export const openAclId = -1;
const idMax = 0x7fffffff;

interface Entry {
  readonly acl: readonly Acl[];
  readonly key: string;
  references: number;
}

const isSame = (a: readonly Acl[], b: readonly Acl[]): boolean =>
  a.length === b.length &&
  a.every(({ perms, id }, at) => perms === b[at].perms && id.id === b[at].id.id && id.scheme === b[at].id.scheme);

export class AclTable {
  readonly #byId = new Map<number, Entry>();
  readonly #byKey = new Map<string, number>();
  /** Spares a delete from building the key of a stored ACL, which may have thousands of entries. */
  readonly #keys = new Map<readonly Acl[], string>();
  #lastId = 0;
  readonly #expected = new Set<number>();
  /** Most writes in a row have the same ACL, and comparing it is much cheaper than building its key. */
  #last: Pick<Entry, 'acl' | 'key'> = { acl: [], key: '[]' };
  /** The part of the tree's size that its ACLs take. */
  bytes = 0;

  /** Equal ACLs have equal keys. */
  keyOf(acl: readonly Acl[]): string {
    const stored = this.#keys.get(acl);
    if (stored !== undefined) return stored;
    if (!isSame(acl, this.#last.acl))
      this.#last = { acl, key: JSON.stringify(acl.map((a) => [a.perms, a.id.scheme, a.id.id])) };
    return this.#last.key;
  }

  referencesOf(key: string): number {
    const id = this.#byKey.get(key);
    return id === undefined ? 0 : this.#byId.get(id)!.references;
  }

  get(id: number): readonly Acl[] {
    return id === openAclId ? openAcl : this.#byId.get(id)!.acl;
  }

  has(id: number): boolean {
    return id === openAclId || this.#byId.has(id);
  }

  /** Returns the id of an ACL, and adds a reference to it. */
  acquire(acl: readonly Acl[]): number {
    if (acl === openAcl || isOpenAcl(acl)) return openAclId;
    const key = this.keyOf(acl);
    const known = this.#byKey.get(key);
    if (known !== undefined) {
      this.#byId.get(known)!.references++;
      return known;
    }
    const id = ++this.#lastId;
    this.#add(id, acl, key, 1);
    return id;
  }

  /** Increments the reference count of an existing ACL. */
  retain(id: number): void {
    if (id === openAclId) return;
    const entry = this.#byId.get(id);
    invariant(entry !== undefined, 'the ACL id of a node must be in the ACL table');
    entry.references++;
  }

  release(id: number): void {
    if (id === openAclId) return;
    const entry = this.#byId.get(id);
    invariant(entry !== undefined, 'an ACL must stay in the ACL table while a node refers to it');
    if (--entry.references > 0) return;
    this.#byId.delete(id);
    this.#keys.delete(entry.acl);
    this.bytes -= aclBytes(entry.acl);
    if (this.#byKey.get(entry.key) === id) this.#byKey.delete(entry.key);
  }

  /** Adds an ACL from a snapshot, without references yet. */
  load(id: number, acl: readonly Acl[]): void {
    this.#add(id, acl, this.keyOf(acl), 0);
    this.#lastId = Math.max(this.#lastId, id);
  }

  /**
   * Ensures that the ACL id of a snapshot node exists. Apache writes the ACL table before the nodes, so a node created
   * in between may have an ACL that only the log contains. Until that is replayed, the node denies all access.
   */
  expect(id: number): void {
    if (this.has(id)) return;
    if (!(id > 0 && id <= idMax))
      throw new ProtocolError(`invalid ACL id ${id} in the snapshot: expected 1 to ${idMax}`);
    this.load(id, []);
    this.#expected.add(id);
  }

  /** Number of nodes whose ACL was in neither the snapshot nor the log. */
  get missing(): number {
    let nodes = 0;
    for (const id of this.#expected) nodes += this.#byId.get(id)?.references ?? 0;
    return nodes;
  }

  /** Drops entries that no loaded node uses. */
  dropUnused(): void {
    for (const [id, entry] of this.#byId) if (entry.references === 0) this.release(id);
  }

  /** Number of ACLs ever added. It equals the length of `entries` until one is removed. */
  get added(): number {
    return this.#lastId;
  }

  entries(): [id: number, acl: readonly Acl[]][] {
    return [...this.#byId].map(([id, entry]) => [id, entry.acl]);
  }

  #add(id: number, acl: readonly Acl[], key: string, references: number): void {
    this.#byId.set(id, { acl, key, references });
    this.#byKey.set(key, id);
    this.#keys.set(acl, key);
    this.bytes += aclBytes(acl);
  }
}
