// Checks requests against the access rules, and protects the node that stores them. The check precedes any tree lookup,
// so that a reply does not reveal whether a forbidden node exists.

import { errorCodes, perms } from '@corral/protocol';
import { inRange } from '../../acl/ip-address.ts';
import type { Permissions } from '../../acl/permissions.ts';
import type { Identity } from '../../acl/schemes.ts';
import type { Txn } from '../../log/txn.ts';
import type { State } from '../../state/state.ts';
import type { RosterView } from '../../sessions/passwords.ts';
import { accessPath } from '../../access/document.ts';
import { AccessRules } from '../../access/rules.ts';

export class AccessGuard {
  readonly #state: State;
  readonly #permissions: Permissions;
  readonly #roster: RosterView;
  /** On a leader: the access rules as they will be once all writes in flight are applied. New writes must pass them. */
  #proposed: AccessRules | undefined;

  constructor(state: State, permissions: Permissions, roster: RosterView) {
    this.#state = state;
    this.#permissions = permissions;
    this.#roster = roster;
    this.#proposed = state.access.rules;
  }

  /** False when no access rules are set, so the path of a read need not be decoded for an access check. */
  get guardsReads(): boolean {
    return this.#state.access.rules !== undefined;
  }

  mayRead(identities: readonly Identity[], path: string, mask: number = perms.read): boolean {
    return !this.guardsReads || this.#allows(this.#state.access.rules, identities, mask, path);
  }

  audienceOf(path: string): string | undefined {
    return this.#state.access.rules?.audienceOf(path);
  }

  mayWrite(identities: readonly Identity[], path: string, mask: number): boolean {
    return this.#allows(this.#proposed, identities, mask, path);
  }

  #allows(rules: AccessRules | undefined, identities: readonly Identity[], mask: number, path: string): boolean {
    if (path === accessPath) return this.#manages(rules, identities);
    return rules?.document.enabled !== true || rules.grants(identities, mask, path);
  }

  /** Reading the rules needs the same permission as changing them, because they contain password hashes. */
  #manages(rules: AccessRules | undefined, identities: readonly Identity[]): boolean {
    if (rules?.grants(identities, perms.admin, accessPath) === true) return true;
    if (rules?.document.enabled === true) return false;
    // Require a superuser or local client too: the root's ACL is usually open, so anyone could lock out all others.
    return (
      identities.some(isSuperOrLocal) && this.#permissions.allows(this.#state.tree.acl(0), perms.admin, identities)
    );
  }

  /** Validates new data for the access rules node. Returns an error code, or 0 if the data is accepted. */
  refusalOf(identities: readonly Identity[], data: Uint8Array | null, isNew: boolean): number {
    const next = AccessRules.from(data);
    if (next === undefined || (!isNew && this.#proposed === undefined)) return errorCodes.BadArguments;
    const isEnabling = next.document.enabled && this.#proposed?.document.enabled !== true;
    if (isEnabling && !this.#roster.isAllCorral) return errorCodes.NewConfigNoQuorum;
    return next.document.allowLockOut === true || this.#manages(next, identities) ? 0 : errorCodes.InvalidAcl;
  }

  /** Tracks a proposed transaction that changes the access rules. A multi cannot change them. */
  proposed(txn: Txn): void {
    if (txn.kind !== 'create' && txn.kind !== 'setData' && txn.kind !== 'delete') return;
    if (txn.path === accessPath) this.#proposed = txn.kind === 'delete' ? undefined : AccessRules.from(txn.data);
  }
}

const isSuperOrLocal = ({ scheme, id }: Identity): boolean =>
  scheme === 'super' || (scheme === 'ip' && (inRange(id, '127.0.0.0/8') || inRange(id, '::1')));
