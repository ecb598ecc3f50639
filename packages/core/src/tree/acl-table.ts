// Deduplicated, reference-counted ACLs. Nodes refer to them by id, as in snapshots. The open ACL is -1 and has no
// entry. A node has 32 bits for the id, and a snapshot 64. So loading renumbers the ACLs, and free ids are reused. A
// snapshot in progress is not affected: it has copied the table, and gets each node as it was at that time.

import type { Acl } from '@corral/protocol';
import { ProtocolError, isOpenAcl, openAcl } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import { openAclId } from '../log/snapshot-node.ts';
import { aclBytes } from './tree-size.ts';

export { openAclId };

interface SharedAcl {
  readonly acl: readonly Acl[];
  readonly key: string;
  references: number;
}

/** Denies all access. An empty list would allow it. */
const closedAcl: readonly Acl[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }];

/** The cost of an entry whose objects exist anyway. */
const sharedEntryBytes = 250;

const isSame = (a: readonly Acl[], b: readonly Acl[]): boolean =>
  a.length === b.length &&
  a.every(({ perms, id }, at) => perms === b[at].perms && id.id === b[at].id.id && id.scheme === b[at].id.scheme);

export class AclTable {
  /** Ids start at 1, as Apache's do. */
  readonly #byId: (SharedAcl | undefined)[] = [undefined];
  readonly #free: number[] = [];
  readonly #byKey = new Map<string, number>();
  /** Spares a delete from building the key of a stored ACL, which may have thousands of entries. */
  readonly #keys = new Map<readonly Acl[], string>();
  /** The id for each id of the snapshot, while that is loaded. */
  readonly #loaded = new Map<number, number>();
  #hasKeptAll = true;
  /** The table of the live tree, while this one is loaded and replayed beside it. */
  #previous: AclTable | undefined;
  /** By id: true if the entry has the objects of `#previous`, or stands in for an expected ACL. */
  #isShared: boolean[] = [];
  #savedBytes = 0;
  readonly #expected = new Set<number>();
  /** Most writes in a row have the same ACL, and comparing it is much cheaper than building its key. */
  #last: Pick<SharedAcl, 'acl' | 'key'> = { acl: [], key: '[]' };
  /** The part of the tree's size that its ACLs take. */
  bytes = 0;

  /** The memory that this table adds to the one that it shares with. */
  get heapBytes(): number {
    return this.bytes - this.#savedBytes;
  }

  /** Equal ACLs have equal keys. */
  keyOf(acl: readonly Acl[]): string {
    const stored = this.#keys.get(acl);
    if (stored !== undefined) return stored;
    if (!isSame(acl, this.#last.acl))
      this.#last = { acl, key: JSON.stringify(acl.map((a) => [a.perms, a.id.scheme, a.id.id])) };
    return this.#last.key;
  }

  referencesOf(key: string): number {
    return this.#entryOf(key)?.references ?? 0;
  }

  get(id: number): readonly Acl[] {
    return id === openAclId ? openAcl : this.#byId[id]!.acl;
  }

  /** Returns the id of an ACL, and adds a reference to it. */
  acquire(acl: readonly Acl[]): number {
    if (acl === openAcl || isOpenAcl(acl)) return openAclId;
    const key = this.keyOf(acl);
    const id = this.#byKey.get(key) ?? this.#add(acl, key);
    this.#byId[id]!.references++;
    return id;
  }

  release(id: number): void {
    if (id === openAclId) return;
    const entry = this.#byId[id];
    invariant(entry !== undefined, 'an ACL must stay in the ACL table while a node refers to it');
    if (--entry.references > 0) return;
    this.#byId[id] = undefined;
    this.#free.push(id);
    this.#hasKeptAll = false;
    this.#expected.delete(id);
    if (this.#isShared[id]) this.#countShared(id, entry.acl, false);
    this.#keys.delete(entry.acl);
    this.bytes -= aclBytes(entry.acl);
    if (this.#byKey.get(entry.key) === id) this.#byKey.delete(entry.key);
  }

  /**
   * Makes new entries reuse the objects of equal ACLs, until it is called with undefined. Two copies of a large table
   * might not fit the JavaScript heap.
   */
  shareWith(previous: AclTable | undefined): void {
    this.#previous = previous;
    this.#isShared = [];
    this.#savedBytes = 0;
  }

  #countShared(id: number, acl: readonly Acl[], isShared: boolean): void {
    this.#isShared[id] = isShared;
    this.#savedBytes += (isShared ? 1 : -1) * (aclBytes(acl) - sharedEntryBytes);
  }

  #entryOf(key: string): SharedAcl | undefined {
    const id = this.#byKey.get(key);
    return id === undefined ? undefined : this.#byId[id];
  }

  /** Adds an ACL from a snapshot, without references yet. Returns its id in this table. */
  load(storedId: number, acl: readonly Acl[]): number {
    const id = this.#add(acl, this.keyOf(acl));
    this.#loaded.set(storedId, id);
    return id;
  }

  /** Like `acquire`, for the id that a node has in the snapshot. Throws ProtocolError if that is invalid. */
  acquireStored(storedId: number): number {
    if (storedId === openAclId) return openAclId;
    const id = this.#loaded.get(storedId) ?? this.#expect(storedId);
    this.#byId[id]!.references++;
    return id;
  }

  /**
   * Apache writes the ACL table before the nodes, so a node created in between may have an ACL that only the log
   * contains. Until that is replayed, the node denies all access.
   */
  #expect(storedId: number): number {
    if (storedId <= 0) throw new ProtocolError(`invalid ACL id ${storedId} in the snapshot: its ACL table lacks it`);
    const id = this.load(storedId, closedAcl);
    // A node that is given an equal ACL must not count as missing.
    this.#byKey.delete(this.keyOf(closedAcl));
    this.#expected.add(id);
    return id;
  }

  /** True if a loaded node refers to this id of the snapshot, but its ACL was not loaded. */
  expects(storedId: number): boolean {
    return this.#expected.has(this.#loaded.get(storedId) ?? openAclId);
  }

  /** Gives the nodes that expect an ACL their real one. Call it before `finishLoading`. */
  supply(storedId: number, acl: readonly Acl[]): void {
    const id = this.#loaded.get(storedId)!;
    const { references } = this.#byId[id]!;
    this.#byId[id]!.references = 1;
    this.release(id);
    invariant(this.load(storedId, acl) === id, 'the ACL id that was freed last is reused first');
    this.#byId[id]!.references = references;
  }

  /** Number of nodes whose ACL was in neither the snapshot nor the log. */
  get missing(): number {
    let nodes = 0;
    for (const id of this.#expected) nodes += this.#byId[id]!.references;
    return nodes;
  }

  /** Call after the last node of a snapshot. Drops entries that no node uses. */
  finishLoading(): void {
    for (const [storedId, id] of this.#loaded) {
      if (storedId > this.#loaded.size) this.#hasKeptAll = false;
      if (this.#byId[id]!.references === 0) this.release(id);
    }
    this.#loaded.clear();
  }

  /** Number of ACLs in the table. */
  get size(): number {
    return this.#byId.length - 1 - this.#free.length;
  }

  /** False once an ACL was removed. A gap in the snapshot's ids counts too, because Apache's snapshots are fuzzy. */
  get hasKeptAll(): boolean {
    return this.#hasKeptAll;
  }

  entries(): [id: number, acl: readonly Acl[]][] {
    const entries: [number, readonly Acl[]][] = [];
    for (const [id, entry] of this.#byId.entries()) if (entry !== undefined) entries.push([id, entry.acl]);
    return entries;
  }

  #add(newAcl: readonly Acl[], newKey: string): number {
    const shared = this.#previous && this.#previous.#entryOf(newKey);
    const { acl, key } = shared ?? { acl: newAcl, key: newKey };
    const id = this.#free.pop() ?? this.#byId.length;
    this.#byId[id] = { acl, key, references: 0 };
    this.#byKey.set(key, id);
    this.#keys.set(acl, key);
    this.bytes += aclBytes(acl);
    if (shared !== undefined || acl === closedAcl) this.#countShared(id, acl, true);
    return id;
  }
}
