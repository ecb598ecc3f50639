// A connection's identities, indexed by scheme. A client may have a thousand, and every operation checks them against
// an ACL.

import type { Acl } from '@corral/protocol';
import type { Identity, Scheme } from './schemes.ts';

const noIds: ReadonlySet<string> = new Set();

export class IdentityIndex {
  readonly #byScheme = new Map<string, Set<string>>();
  /** Cache of the permissions that long ACLs grant to these identities. */
  readonly granted = new WeakMap<readonly Acl[], number>();
  readonly isSuper: boolean;

  constructor(identities: readonly Identity[]) {
    for (const { scheme, id } of identities) {
      const ids = this.#byScheme.get(scheme);
      if (ids === undefined) this.#byScheme.set(scheme, new Set([id]));
      else ids.add(id);
    }
    this.isSuper = this.#byScheme.has('super');
  }

  /** True if one of the identities matches the ACL entry `scheme:id`. */
  matches(scheme: string, id: string, rules: Scheme): boolean {
    const ids = this.#byScheme.get(scheme) ?? noIds;
    if (rules.isByName) return ids.has(id);
    for (const identity of ids) if (rules.matches(identity, id)) return true;
    return false;
  }
}
