// The access policy in a running server, as far as its tree tells. It reads no file, so where the tree has no evidence
// of past permissions, it denies. The HTTP API adds the evidence of the files.

import type { AccessRules, EngineView, Identity } from '@corral/core';
import { NodeAccess } from '@corral/history';
import type { PastTree, Tree, Verdict } from '@corral/history';
import { parentPath, perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { EngineHost } from '../host/host.ts';
import { TreeEvidence } from './tree-evidence.ts';

/** Longest path shown. A longer one is truncated, and only the part shown is checked against the access rules. */
export const pathLengthMax = 1024;

/** The moment right after a write. `part` counts the writes of its transaction from 0. */
export interface Instant {
  readonly zxid: number;
  readonly part: number;
}

/** The permissions of one caller in a range of the log. */
interface PastPermissions {
  wasReadable(path: string, at: Instant): Verdict;
  rulesAt(at: Instant): { readonly value: AccessRules | undefined } | undefined;
}

export class LiveAccess extends NodeAccess {
  protected readonly view: EngineView;
  protected evidence: TreeEvidence;
  /** The verdict where even the files have no evidence, as before the oldest snapshot. */
  protected lastResort: true | undefined;

  constructor(host: Pick<EngineHost, 'engine' | 'restoredAt'>, identities: readonly Identity[], top?: string) {
    super(host.engine.inspect().permissions, identities, top);
    this.view = host.engine.inspect();
    this.evidence = new TreeEvidence(host, identities);
  }

  /** True if the caller can find the path, in a replayed tree, at a zxid, or now. It reads no file. */
  readonly seesName = (path: string, when: PastTree | number = Number.MAX_SAFE_INTEGER): boolean => {
    if (typeof when !== 'number') return this.mayFind(path, when);
    const { tree } = this.view;
    const at = { zxid: when, part: Infinity };
    // A watch may name a very deep path that does not exist.
    if (this.#isOpenFrom(when)) return this.couldFindAt(path.slice(0, pathLengthMax), at) === true;
    const [node, parent] = [tree.find(path), path === '/' ? path : parentPath(path)];
    const wasListed = (node >= 0 && tree.czxid(node) <= when) || this.couldRead(parent, at) === true;
    return wasListed && this.mayFindNow(path);
  };

  /** True if nothing from `zxid` on is hidden, except the access rules themselves. */
  isAllOpenFrom(zxid: number): boolean {
    return this.#isOpenFrom(zxid) && !this.view.access.guardsReads;
  }

  protected get presentTree(): Tree {
    return this.view.tree;
  }

  protected rulesAllowNow(path: string): boolean {
    return this.view.access.mayRead(this.identities, path);
  }

  protected lastAclAllows(_path: string, _zxid: number): Verdict {
    return undefined;
  }

  protected permissionsAt(_zxid: number): PastPermissions | undefined {
    return undefined;
  }

  protected override stayedOpen(path: string, zxid: number): Verdict {
    return zxid > this.evidence.lastClosing || super.stayedOpen(path, zxid);
  }

  #isOpenFrom(zxid: number): boolean {
    return zxid > this.evidence.openAfter && this.evidence.hasSameRules(zxid);
  }

  protected couldFindAt(path: string, at: Instant): Verdict {
    if (this.isAllOpenFrom(at.zxid)) return true;
    return this.couldFind(path, (above) => this.couldRead(above, at));
  }

  protected couldRead(path: string, at: Instant): Verdict {
    return this.mayReadNow(path) && this.wasReadable(path, at) && this.stayedOpen(path, at.zxid);
  }

  /** True also stands for "as readable as now". `acl` is that of the node at the time, if the write has set it. */
  protected wasReadable(path: string, at: Instant, acl?: readonly Acl[]): Verdict {
    const [{ evidence }, { zxid }] = [this, at];
    const byAcl =
      acl === undefined
        ? zxid > evidence.openAfter ||
          evidence.hasSameAcl(path, zxid) ||
          this.permissionsAt(zxid)?.wasReadable(path, at)
        : this.allows(acl, perms.read);
    if (byAcl === false) return false;
    if (evidence.hasSameRules(zxid)) return byAcl ?? this.lastResort;
    const rules = this.permissionsAt(zxid)?.rulesAt(at);
    return (rules && this.rulesAllow(rules.value, path) && byAcl) ?? this.lastResort;
  }
}
