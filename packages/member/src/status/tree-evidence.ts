// Derives past permissions from the present tree, which usually saves reading a snapshot.

import { RestoredState, accessPath } from '@corral/core';
import type { EngineView, Identity } from '@corral/core';
import { parentPath, perms, systemPaths } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { EngineHost } from '../host/host.ts';
import { closedAcl, listsMax } from './authorization.ts';

/** Valid for the transactions that were applied when it was created. */
export class TreeEvidence {
  /** No ACL has denied the caller after this zxid. */
  readonly openAfter: number;
  /** No setACL has denied the caller after this zxid. */
  readonly lastClosing: number;
  readonly #view: EngineView;
  readonly #isSuper: boolean;
  readonly #restoredAt: number;
  /** Every ACL in use since this zxid is still in the tree's ACL table, and lets the caller read. */
  readonly #listsKnownAfter: number = Infinity;

  constructor({ engine, restoredAt }: Pick<EngineHost, 'engine' | 'restoredAt'>, identities: readonly Identity[]) {
    const { state, tree, permissions } = (this.#view = engine.inspect());
    const allows = (acl: readonly Acl[]): boolean => permissions.allows(acl, perms.read, identities);
    this.#isSuper = identities.some(({ scheme }) => scheme === 'super');
    this.#restoredAt = restoredAt;
    const { acls } = tree;
    const allowsAll = acls.hasKeptAll && acls.size <= listsMax && acls.entries().every(([, acl]) => allows(acl));
    if (allowsAll && state instanceof RestoredState) this.#listsKnownAfter = Math.max(state.snapshotZxid, restoredAt);
    this.openAfter = allows(closedAcl) ? -1 : this.#listsKnownAfter;
    this.lastClosing = Math.min(this.openAfter, tree.lastZxid, Math.max(restoredAt, this.#aclsSameAfter()));
  }

  #aclsSameAfter(): number {
    const { tree, state } = this.#view;
    if (!(state instanceof RestoredState)) return Infinity;
    return Math.max(state.snapshotZxid, state.comparableFrom, tree.lastSetAclZxid);
  }

  /** True if the node existed before `zxid`, and has had its present ACL since. */
  hasSameAcl(path: string, zxid: number): boolean {
    const { tree } = this.#view;
    const node = tree.find(path);
    if (node < 0 || tree.czxid(node) >= zxid || zxid < this.#restoredAt) return false;
    // Only the configuration's node begins at -1. Other negative versions have wrapped.
    const isFirstAcl = tree.aversion(node) === 0 || (path === systemPaths.config && tree.aversion(node) === -1);
    return isFirstAcl || zxid >= tree.lastZxid || zxid > this.#aclsSameAfter();
  }

  /** True if the present access rules applied to the caller at `zxid`. */
  hasSameRules(zxid: number): boolean {
    const { tree } = this.#view;
    if (zxid >= tree.lastZxid || this.#isSuper) return true;
    if (zxid < this.#restoredAt) return false;
    const rules = tree.find(accessPath);
    if (rules >= 0) return zxid >= tree.mzxid(rules);
    // Deleting the node of the rules advances its parent's pzxid and drops its ACL.
    return zxid >= Math.min(tree.pzxid(tree.find(parentPath(accessPath))), this.#listsKnownAfter);
  }
}
