// ACL checks, and the validation and expansion of a client's ACL before it is stored.

import { perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { IdentityIndex } from './identity-index.ts';
import type { Grant, Grants, Identity, SchemeTable } from './schemes.ts';
import { sealScheme } from './schemes.ts';

/** ACLs with more entries than this are indexed once. Scanning a shorter ACL is cheaper. */
const shortListMax = 8;
/** Up to this many comparisons are cheaper than using the identity index. */
const comparisonsMax = 16;
const allBits = perms.all;
const nothing: Grants = () => 0;
/** Fixed size of an encoded ACL entry: the permissions and two length fields. */
const aclEntryBytes = 12;

/** Remaining size budget for the ACLs of one request. */
export interface Room {
  bytes: number;
}

export class Permissions {
  readonly #schemes: SchemeTable;
  readonly #skip: boolean;
  /** Indexes of long ACLs, by scheme. ACLs are immutable, so these never go stale. */
  readonly #prepared = new WeakMap<readonly Acl[], ReadonlyMap<string, Grants>>();
  readonly #indexes = new WeakMap<readonly Identity[], IdentityIndex>();

  constructor(schemes: SchemeTable, skipAcl: boolean) {
    this.#schemes = schemes;
    this.#skip = skipAcl;
  }

  /** Access is allowed if any of the identities holds any of the permission bits in `mask`. */
  allows(acl: readonly Acl[], mask: number, identities: readonly Identity[]): boolean {
    if (this.#skip || acl.length === 0) return true;
    const first = acl[0];
    if ((first.perms & mask) !== 0 && first.id.scheme === 'world' && first.id.id === 'anyone') return true;
    if (first.id.scheme === sealScheme) return true;
    if (acl.length * identities.length <= comparisonsMax) {
      if (identities.some((identity) => identity.scheme === 'super')) return true;
      return acl.some((entry) => (entry.perms & mask) !== 0 && this.#matches(entry, identities));
    }
    const index = this.#indexOf(identities);
    if (index.isSuper) return true;
    if (acl.length <= Math.max(shortListMax, identities.length))
      return acl.some((entry) => (entry.perms & mask) !== 0 && this.#isNamed(entry, index));
    let granted = index.granted.get(acl);
    if (granted === undefined) index.granted.set(acl, (granted = this.#grantedByLongList(acl, identities)));
    return (granted & mask) !== 0;
  }

  /** Returns the index of an identity list. Caching it is safe because the lists are immutable. */
  #indexOf(identities: readonly Identity[]): IdentityIndex {
    let index = this.#indexes.get(identities);
    if (index === undefined) this.#indexes.set(identities, (index = new IdentityIndex(identities)));
    return index;
  }

  #isNamed({ id: { scheme, id } }: Acl, index: IdentityIndex): boolean {
    if (scheme === null || id === null) return false;
    if (scheme === 'world') return id === 'anyone';
    const rules = this.#schemes.get(scheme);
    return rules !== undefined && index.matches(scheme, id, rules);
  }

  /** Uses an index, because any client may store an ACL with tens of thousands of entries. */
  #grantedByLongList(acl: readonly Acl[], identities: readonly Identity[]): number {
    let grants = this.#prepared.get(acl);
    if (grants === undefined) this.#prepared.set(acl, (grants = this.#prepare(acl)));
    let granted = (grants.get('world') ?? nothing)('anyone');
    for (const { scheme, id } of identities) {
      if (granted === allBits) break;
      granted |= (grants.get(scheme) ?? nothing)(id);
    }
    return granted;
  }

  #prepare(acl: readonly Acl[]): ReadonlyMap<string, Grants> {
    const byScheme = new Map<string, Grant[]>();
    let world = 0;
    for (const { perms: bits, id } of acl) {
      if (id.scheme === null || id.id === null) continue;
      if (id.scheme === 'world') {
        if (id.id === 'anyone') world |= bits;
        continue;
      }
      const list = byScheme.get(id.scheme);
      if (list === undefined) byScheme.set(id.scheme, [{ id: id.id, perms: bits }]);
      else list.push({ id: id.id, perms: bits });
    }
    const grants = new Map<string, Grants>([['world', () => world]]);
    for (const [scheme, list] of byScheme) {
      const rules = this.#schemes.get(scheme);
      if (rules !== undefined) grants.set(scheme, rules.grants(list));
    }
    return grants;
  }

  /** True if an ACL entry other than `world` grants the permission, or the caller is a superuser. */
  names(acl: readonly Acl[], mask: number, identities: readonly Identity[]): boolean {
    if (identities.some((identity) => identity.scheme === 'super')) return true;
    return acl.some(
      (entry) => entry.id.scheme !== 'world' && (entry.perms & mask) !== 0 && this.#matches(entry, identities),
    );
  }

  #matches(entry: Acl, identities: readonly Identity[]): boolean {
    const { scheme, id } = entry.id;
    if (scheme === null || id === null) return false;
    if (scheme === 'world') return id === 'anyone';
    const rules = this.#schemes.get(scheme);
    if (rules === undefined) return false;
    return identities.some((identity) => identity.scheme === scheme && rules.matches(identity.id, id));
  }

  /**
   * The ACL as it is stored: without duplicates, and with `auth` expanded to the connection's identities. Undefined if
   * it is empty or has an invalid scheme or id. Stops with `tooLong` as soon as `room` is used up, because a short
   * request can expand to a million entries.
   */
  fixUp(
    acl: readonly Acl[] | null,
    identities: readonly Identity[],
    room: Room,
  ): readonly Acl[] | 'tooLong' | undefined {
    if (acl === null || acl.length === 0) return undefined;
    const proven = identities.filter((identity) => this.#schemes.get(identity.scheme)?.authenticated);
    const fixed: Acl[] = [];
    for (const entry of withoutDuplicates(acl)) {
      const expanded = this.#expand(entry, proven);
      if (expanded === undefined) return undefined;
      for (const one of expanded) {
        room.bytes -= aclEntryBytes + (one.id.scheme?.length ?? 0) + (one.id.id?.length ?? 0);
        fixed.push(one);
      }
      if (room.bytes < 0) return 'tooLong';
    }
    return fixed;
  }

  #expand(entry: Acl, proven: readonly Identity[]): readonly Acl[] | undefined {
    const { scheme, id } = entry.id;
    // The id of an `auth` ACL entry is ignored, so accept the null that some clients send instead of an empty string.
    if (scheme === null || (id === null && scheme !== 'auth')) return undefined;
    if (scheme === 'world') return id === 'anyone' ? [entry] : undefined;
    if (scheme !== 'auth' && id !== null) return this.#schemes.get(scheme)?.isValidId(id) ? [entry] : undefined;
    if (proven.length === 0) return undefined;
    return proven.map((identity) => ({ perms: entry.perms, id: { scheme: identity.scheme, id: identity.id } }));
  }

  /** The ACL as the caller may see it: without ADMIN, digest ids lose their hash. */
  redact(acl: readonly Acl[], identities: readonly Identity[]): readonly Acl[] {
    if (this.allows(acl, perms.admin, identities)) return acl;
    return acl.map((entry) => {
      if (entry.id.scheme !== 'digest' || entry.id.id === null) return entry;
      const cut = entry.id.id.indexOf(':');
      const user = cut < 0 ? entry.id.id : entry.id.id.slice(0, cut);
      return { perms: entry.perms, id: { scheme: 'digest', id: cut < 0 ? user : `${user}:x` } };
    });
  }
}

function withoutDuplicates(acl: readonly Acl[]): readonly Acl[] {
  if (acl.length < 2) return acl;
  const seen = new Map<string, Set<string | null>>();
  let kind = acl[0];
  let ids = new Set<string | null>();
  seen.set(kindOf(kind), ids);
  return acl.filter((entry) => {
    // Consecutive ACL entries usually share permissions and scheme, so reuse the previous entry's lookup.
    if (entry.perms !== kind.perms || entry.id.scheme !== kind.id.scheme) {
      kind = entry;
      const known = seen.get(kindOf(kind));
      ids = known ?? new Set();
      if (known === undefined) seen.set(kindOf(kind), ids);
    }
    const before = ids.size;
    return ids.add(entry.id.id).size > before;
  });
}

/** A key of permissions and scheme. It distinguishes a null scheme from an empty one. */
const kindOf = ({ perms: bits, id: { scheme } }: Acl): string => `${bits}${scheme === null ? '' : ` ${scheme}`}`;
