// The access policy for data that bypasses the pipeline: history, logs, four-letter words and metrics. A caller sees a
// value if it could read the node then and can read it now, and a name if that holds for all ancestors. A deleted node
// keeps its last ACL. Subclasses say where the present tree and the last ACLs come from.
//
// The present ACL alone would expose a deleted secret to a client that recreates its path.

import { accessPath } from '@corral/core/storage';
import type { AccessRules, EngineView, Identity } from '@corral/core';
import { perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { NodeState, Tree } from './nodes.ts';
import type { PastTree } from './past-tree.ts';

const noData = new Uint8Array(0);

/** Undefined if no evidence is left. */
export type Verdict = boolean | undefined;

export abstract class NodeAccess {
  protected readonly identities: readonly Identity[];
  protected readonly top: string;
  readonly #permissions: EngineView['permissions'];

  /** Names are found by listing children from `top` down. */
  constructor(permissions: EngineView['permissions'], identities: readonly Identity[], top = '/') {
    this.#permissions = permissions;
    this.identities = identities;
    this.top = top;
  }

  protected abstract get presentTree(): Tree;

  protected abstract rulesAllowNow(path: string): boolean;

  /** False if the last ACL of a node that was at this path since `zxid`, and is deleted, denied the caller. */
  protected abstract lastAclAllows(path: string, zxid: number): Verdict;

  mayReadNow(path: string): boolean {
    return this.rulesAllowNow(path) && this.allows(aclAt(this.presentTree, path), perms.read);
  }

  mayFindNow(path: string): boolean {
    return this.couldFind(path, (above) => this.mayReadNow(above)) === true;
  }

  /**
   * True if the caller may not find the node, or with `isDeep` its children. Only the present permissions count, so this
   * does not tell whether anything hidden has changed.
   */
  isRestricted(path: string, isDeep: boolean): boolean {
    return !this.mayFindNow(path) || (isDeep && !this.mayReadNow(path));
  }

  /** True if the caller may find the path in a replayed tree. */
  mayFind(path: string, past: PastTree): boolean {
    return this.couldFind(path, (above) => this.mayRead(above, past)) === true;
  }

  /** True if the caller may read a node of a replayed tree, or the given revision of it. */
  mayRead(path: string, { tree, rules }: PastTree, revision?: NodeState): boolean {
    const then = this.rulesAllow(rules, path) && this.allows(revision?.acl ?? aclAt(tree, path), perms.read);
    const node = tree.find(path);
    const czxid = revision?.czxid ?? (node < 0 ? Infinity : tree.czxid(node));
    return this.seesValue(path, then && this.stayedOpen(path, czxid), revision) === true;
  }

  /** A node that does not exist has no ACL. */
  allows(acl: readonly Acl[] | undefined, mask: number): boolean {
    return acl === undefined || this.#permissions.allows(acl, mask, this.identities);
  }

  protected rulesAllow(rules: AccessRules | undefined, path: string): boolean {
    return rules?.document.enabled !== true || rules.grants(this.identities, perms.read, path);
  }

  protected seesValue(path: string, wasReadable: Verdict, value?: Pick<NodeState, 'data' | 'mzxid'>): Verdict {
    // Past access rules contain password hashes, and their path is unprotected once they are deleted.
    if (path === accessPath || !this.mayReadNow(path)) return false;
    if (wasReadable === true || value === undefined) return wasReadable;
    // The present value is no secret, whenever it was written.
    const tree = this.presentTree;
    const node = tree.find(path);
    if (node < 0 || tree.mzxid(node) !== value.mzxid) return wasReadable;
    return Buffer.compare(tree.data(node) ?? noData, value.data ?? noData) === 0 || wasReadable;
  }

  protected couldFind(path: string, couldRead: (ancestor: string) => Verdict): Verdict {
    let verdict: Verdict = true;
    if (path === this.top) return true;
    for (let end = this.top === '/' ? 0 : this.top.length; end >= 0; end = path.indexOf('/', end + 1)) {
      const found = couldRead(path.slice(0, end || 1));
      if (found === false) return false;
      verdict &&= found;
    }
    return verdict;
  }

  /** False if the node of that time was closed to the caller and then deleted, even if its path exists again. */
  protected stayedOpen(path: string, zxid: number): Verdict {
    const tree = this.presentTree;
    const node = tree.find(path);
    return (node >= 0 && tree.czxid(node) <= zxid) || this.lastAclAllows(path, zxid);
  }
}

function aclAt(tree: Tree, path: string): readonly Acl[] | undefined {
  const node = tree.find(path);
  return node < 0 ? undefined : tree.acl(node);
}
