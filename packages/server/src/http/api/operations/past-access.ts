// Access control for replayed nodes. A replay knows the ACLs and access rules of the past. The caller must pass those,
// and also the present ones, so that tightening an ACL hides the node's earlier values too.

import type { PastValue } from '@corral/api';
import { accessPath } from '@corral/core';
import type { EngineView, Identity } from '@corral/core';
import { perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { NodeState, Tree } from '../../../history/nodes.ts';
import type { PastTree } from '../../../history/past-tree.ts';
import { ancestorsOf } from '../../../history/scope.ts';
import { aclEntryJson, contentJson } from '../common/values.ts';
import type { Call } from '../context/call.ts';

const aclEntriesMax = 100;

export class PastAccess {
  readonly #view: EngineView;
  readonly #identities: readonly Identity[];
  readonly #isMasked: Call['isMasked'];

  constructor({ host, caller, isMasked }: Call) {
    this.#view = host.engine.inspect();
    this.#identities = caller.identities;
    this.#isMasked = isMasked;
  }

  /** True if the caller can find the path by listing children from the root. */
  readonly seesName = (path: string, past: PastTree): boolean =>
    ancestorsOf(path).every((ancestor) => this.mayRead(ancestor, past));

  /** True if the caller may read a node's past value. `acl` defaults to the node's ACL in the replayed tree. */
  mayRead(path: string, { tree, rules }: PastTree, acl = aclAt(tree, path)): boolean {
    // Past access rules contain password hashes, and their path is unprotected once they are deleted.
    if (path === accessPath) return false;
    if (rules?.document.enabled === true && !rules.grants(this.#identities, perms.read, path)) return false;
    return this.allows(acl, perms.read) && this.mayReadNow(path);
  }

  mayReadNow(path: string): boolean {
    const { access, tree } = this.#view;
    return access.mayRead(this.#identities, path) && this.allows(aclAt(tree, path), perms.read);
  }

  /** A node that does not exist has no ACL, and hides nothing. */
  allows(acl: readonly Acl[] | undefined, mask: number): boolean {
    return acl === undefined || this.#view.permissions.allows(acl, mask, this.#identities);
  }

  valueJson(path: string, node: NodeState | undefined, bytesMax: number): PastValue | null {
    if (node === undefined) return null;
    const { data, version, kind } = node;
    const bytes = data?.length ?? 0;
    let end = bytesMax;
    // Cut at a UTF-8 character boundary.
    while (end > bytesMax - 3 && ((data?.at(end) ?? 0) & 0xc0) === 0x80) end--;
    const acl = node.acl.slice(0, aclEntriesMax).map(aclEntryJson);
    for (const entry of acl) if (entry.scheme === 'digest') entry.id = entry.id.replace(/:.*/s, ':x');
    const content = contentJson(data?.subarray(0, end) ?? null, this.#isMasked(path));
    return { ...content, bytes, truncated: bytes > end, version, kind, acl };
  }
}

function aclAt(tree: Tree, path: string): readonly Acl[] | undefined {
  const node = tree.find(path);
  return node < 0 ? undefined : tree.acl(node);
}
