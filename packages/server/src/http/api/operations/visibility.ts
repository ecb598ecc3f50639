// Access control for data that bypasses the pipeline: logged transactions, other clients' watches and audit events.
// Past ACLs and access rules are unknown, so past data is shown only if the current tree proves that the caller could
// have read it (docs/decisions/0026).

import { RestoredState, accessPath } from '@corral/core';
import type { EngineView, Identity } from '@corral/core';
import { parentPath, perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { closedAcl, listsMax } from '../../../status/authorization.ts';
import type { EngineHost } from '../../../host/host.ts';
import type { Written } from './txn-outline.ts';

const parentsKept = 1000;
/** Longest path shown. A longer one is truncated, and only the part shown is checked against the access rules. */
const pathLengthMax = 1024;

/** Truncates a path for display: it can be a megabyte long, and a response lists a hundred. */
export const shownPath = (path: string): string =>
  path.length > pathLengthMax ? `${path.slice(0, pathLengthMax)}…` : path;

/** True if `path` equals the filter's path or, unless `exact`, is below it. An empty filter matches all. */
export const isWithin = (path: string, filter: { path?: string | undefined; exact?: boolean }): boolean =>
  filter.path === undefined ||
  path === filter.path ||
  (filter.exact !== true &&
    (filter.path === '/' || (path.startsWith(filter.path) && path[filter.path.length] === '/')));

/** Decides which past paths and data one caller may see. It caches lookups, so use one instance per request. */
export class Visibility {
  readonly #view: EngineView;
  readonly #identities: readonly Identity[];
  /** No ACL has hidden anything from this caller after this zxid. */
  readonly #openAfter: number;
  /** Every ACL in use since this zxid is still in the tree's ACL table, and lets the caller read. */
  readonly #listsKnownAfter: number;
  readonly #restoredAt: number;
  readonly #listable = new Map<string, boolean>();

  constructor({ engine, restoredAt }: EngineHost, identities: readonly Identity[]) {
    this.#view = engine.inspect();
    this.#identities = identities;
    this.#restoredAt = restoredAt;
    this.#listsKnownAfter = this.#aclsOpenSince();
    this.#openAfter = this.#allows(closedAcl) ? -1 : this.#listsKnownAfter;
  }

  /** True if zxid `at` precedes the current access rules or the last restore. Always false for the super user. */
  #precedesRulesOrRestore(at: number): boolean {
    const { tree } = this.#view;
    if (at >= tree.lastZxid || this.#identities.some(({ scheme }) => scheme === 'super')) return false;
    if (at < this.#restoredAt) return true;
    const rules = tree.find(accessPath);
    if (rules >= 0) return at < tree.mzxid(rules);
    // Access rules may have existed at zxid `at`: deleting their znode advances its parent's pzxid and drops its ACL.
    return at < Math.min(tree.pzxid(tree.find(parentPath(accessPath))), this.#listsKnownAfter);
  }

  /** The zxid since which all ACLs are known to allow the caller: that of the loaded snapshot, or else Infinity. */
  #aclsOpenSince(): number {
    const { state, tree } = this.#view;
    if (!(state instanceof RestoredState) || tree.acls.added > listsMax) return Infinity;
    const lists = tree.acls.entries();
    const isOpen = lists.length === tree.acls.added && lists.every(([, acl]) => this.#allows(acl));
    return isOpen ? state.snapshotZxid : Infinity;
  }

  /** A path is visible if the caller could have found it by listing children from the root, at zxid `at` or now. */
  seesName(path: string, at = Number.MAX_SAFE_INTEGER): boolean {
    if (path === '/') return true;
    if (!this.#rulesAllowAncestors(path)) return false;
    const isFormer = this.#precedesRulesOrRestore(at);
    if (at > this.#openAfter && !isFormer) return true;
    const { tree } = this.#view;
    const parent = tree.find(parentPath(path));
    if (parent < 0 || !this.#isListable(parent)) return false;
    // Visible if the parent already existed at zxid `at` and its ACL has never changed.
    if (!isFormer && tree.czxid(parent) < at && tree.aversion(parent) <= 0) return true;
    const node = tree.find(path);
    return node >= 0 && tree.czxid(node) <= at;
  }

  /** Written data is visible if the caller could have read it. Check the path separately with `seesName`. */
  seesData(txn: Written, at: number): boolean {
    const { tree, access } = this.#view;
    // Always hide past access rules: they contain password hashes, and their path is unprotected once deleted.
    if (txn.path === accessPath || !access.mayRead(this.#identities, txn.path)) return false;
    const isFormer = this.#precedesRulesOrRestore(at);
    if (at > this.#openAfter && !isFormer) return true;
    const node = tree.find(txn.path);
    if (node < 0 || !this.#allows(tree.acl(node))) return false;
    const isPresent = tree.mzxid(node) === at && tree.version(node) === (txn.kind === 'create' ? 0 : txn.version);
    if (isFormer) return isPresent && (txn.kind !== 'create' || this.#allows(txn.acl));
    if (txn.kind === 'create') return tree.czxid(node) === at && this.#allows(txn.acl);
    // Hide a write that predates this node's creation, or is newer than its mzxid and so was undone by a restore.
    if (tree.czxid(node) >= at || tree.mzxid(node) < at) return false;
    return tree.aversion(node) <= 0 || isPresent;
  }

  /** `open`: no ACL denied the caller at zxid `at`. `former`: the access rules of that time are unknown. */
  periodOf(at: number): 'open' | 'restricted' | 'former' {
    return this.#precedesRulesOrRestore(at) ? 'former' : at > this.#openAfter ? 'open' : 'restricted';
  }

  /** True if ACLs and access rules hide nothing in these log records, which begin at zxid `first`. */
  seesAllOf(bytes: Buffer, first: number): boolean {
    const isOpen = first > this.#openAfter && !this.#precedesRulesOrRestore(first);
    return isOpen && !this.#view.access.guardsReads && !bytes.includes(accessPath);
  }

  #allows(acl: readonly Acl[]): boolean {
    return this.#view.permissions.allows(acl, perms.read, this.#identities);
  }

  #rulesAllowAncestors(path: string): boolean {
    const { access } = this.#view;
    if (!access.guardsReads) return true;
    for (let slash = 0; slash >= 0 && slash < pathLengthMax; slash = path.indexOf('/', slash + 1))
      if (!access.mayRead(this.#identities, path.slice(0, slash || 1))) return false;
    return true;
  }

  /** True if the caller may list the children of the node and of all its ancestors. */
  #isListable(node: number): boolean {
    const { tree } = this.#view;
    // Node indexes are reused after a delete, so the key includes the czxid.
    const key = `${node} ${tree.czxid(node)}`;
    let isListable = this.#listable.get(key);
    if (isListable !== undefined) return isListable;
    isListable = true;
    for (let at = node; isListable && at >= 0; at = tree.parent(at)) isListable = this.#allows(tree.acl(at));
    if (this.#listable.size >= parentsKept) this.#listable.clear();
    this.#listable.set(key, isListable);
    return isListable;
  }
}
