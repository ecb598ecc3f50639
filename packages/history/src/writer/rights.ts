// The permissions of the writer's session under an ACL, and the entries that extend them.

import { createHash, randomUUID } from 'node:crypto';
import { perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { grantedTo, hasAuthEntry, maskedId, readingPerms, writerUser } from './acls.ts';
import type { Key, LiveTree } from './live-tree.ts';
import type { Plan } from './plan.ts';
import { emptyNode, tryOut } from './requests.ts';

type Id = Acl['id'];
const login: Id = { scheme: 'auth', id: '' };
const world: Id = { scheme: 'world', id: 'anyone' };
const digestAlgorithms = ['sha1', 'sha256', 'sha512', 'sha3-256'];

export class Rights {
  /** False if an `auth` entry of the plan would make the key permanent. */
  readonly mayAddKey: boolean;
  /** Set once an entry names it. */
  key: Key | undefined;
  readonly #tree: LiveTree;
  #identities: readonly Id[] | undefined;
  #address: Promise<Id | undefined> | undefined;

  constructor(tree: LiveTree, { steps }: Plan) {
    this.mayAddKey = !steps.some(({ after }) => hasAuthEntry(after?.acl ?? []));
    this.#tree = tree;
  }

  async #ids(): Promise<readonly Id[]> {
    this.#identities ??= (await this.#tree.identities()).map(maskedId).filter(({ id }) => id !== `${writerUser}:x`);
    return this.#identities;
  }

  /** False also if only the server can tell, as for an address range. */
  async allows(acl: readonly Acl[], needed: number): Promise<boolean> {
    if ((needed & ~grantedTo(acl, [login, ...(this.key?.ids ?? [])])) === 0) return true;
    const ids = await this.#ids();
    const masked = acl.map((entry) => ({ ...entry, id: maskedId(entry.id) }));
    return ids.some(({ scheme }) => scheme === 'super') || (needed & ~grantedTo(masked, [login, ...ids])) === 0;
  }

  /**
   * The entries that add `needed` to the temporary ACL of a node, and let a later run finish it. Their admin permission
   * amounts to the read permission, so an id that others share gets it only if it may read anyway.
   * @param before the node's live ACL, or the wanted one of a new node
   * @returns undefined if that takes a login
   */
  async entries(acl: readonly Acl[], needed: number, before: readonly Acl[]): Promise<Acl[] | undefined> {
    const ids = await this.#ids();
    if (ids.some(({ scheme }) => scheme !== 'ip' && scheme !== 'world')) return [{ perms: needed, id: login }];
    const wasAdmin = (id: Id): boolean => (grantedTo(before, [id]) & perms.admin) !== 0;
    if ((grantedTo(acl, ids) & readingPerms) !== 0) {
      const id = (await (this.#address ??= this.#validAddress())) ?? world;
      if (id !== world || wasAdmin(world)) return [{ perms: needed & ~perms.read, id }];
    } else if (this.mayAddKey) {
      // The key is lost in an interruption, so a reader must be able to take over.
      const heirs = acl.filter((entry) => (entry.perms & readingPerms) !== 0 && wasAdmin(entry.id));
      if (heirs.length > 0) return [...heirs.map(({ id }) => ({ perms: perms.admin, id })), ...this.keyEntries(needed)];
    }
    return undefined;
  }

  async #validAddress(): Promise<Id | undefined> {
    const id = (await this.#ids()).find(({ scheme }) => scheme === 'ip');
    if (id?.id?.includes(':') !== true) return id;
    // Many releases of ZooKeeper refuse IPv6 addresses in ACLs.
    const node = { ...emptyNode, acl: [{ perms: perms.admin, id }] };
    return (await tryOut(this.#tree, [{ op: 'setAcl', path: '/', node }]))?.code === 'InvalidAcl' ? undefined : id;
  }

  /** Entries for this run alone. The applications may share all its other identities. */
  keyEntries(needed: number): Acl[] {
    const credential = `${writerUser}:${randomUUID()}`;
    const idBy = (name: string): string => `${writerUser}:${createHash(name).update(credential).digest('base64')}`;
    this.key ??= { credential, ids: digestAlgorithms.map((name) => ({ scheme: 'digest', id: idBy(name) })) };
    return this.key.ids.map((id) => ({ perms: needed, id }));
  }
}
