// The access policy for a program that has only a member's files, such as `corral console`. The present is their end.

import { Permissions, makeSchemes } from '@corral/core';
import type { Identity } from '@corral/core';
import { perms } from '@corral/protocol';
import type { Archive } from './archive.ts';
import { LastAcls } from './last-acls.ts';
import { NodeAccess } from './node-access.ts';
import type { Verdict } from './node-access.ts';
import type { Tree } from './nodes.ts';
import type { PastTree } from './past-tree.ts';
import { treeAt } from './replay.ts';
import type { Scope } from './scope.ts';

/** It only matches identities, so it needs no hash. A server's skipACL and letAnySaslUserDoX are unknown, and grant nothing. */
const permissions = new Permissions(
  makeSchemes({
    digestEnabled: true,
    digest: (bytes) => bytes,
    superDigest: undefined,
    x509: true,
    sasl: { anyUser: undefined },
  }),
  false,
);

export class ArchiveAccess extends NodeAccess {
  readonly #archive: Archive;
  readonly #present: PastTree;
  readonly #lastAcls: LastAcls;

  private constructor(archive: Archive, identities: readonly Identity[], top: string, present: PastTree) {
    super(permissions, identities);
    this.#archive = archive;
    this.#present = present;
    this.#lastAcls = new LastAcls(top, (acl) => this.allows(acl, perms.read), archive.lastZxid);
  }

  /** For replays that keep `scope`, which lies in the subtree `top`. */
  static async load(archive: Archive, identities: readonly Identity[], top: string, scope: Scope) {
    return new ArchiveAccess(archive, identities, top, await treeAt(archive, scope, archive.lastZxid));
  }

  /** Reads the last ACLs of the nodes that were deleted after a zxid. Replays need them. */
  async loadLastAcls(after = 0): Promise<this> {
    await this.#lastAcls.extend(this.#archive, { after, upTo: this.#archive.lastZxid });
    return this;
  }

  readonly seesName = (path: string, past: PastTree): boolean => this.mayFind(path, past);

  protected get presentTree(): Tree {
    return this.#present.tree;
  }

  protected rulesAllowNow(path: string): boolean {
    return this.rulesAllow(this.#present.rules, path);
  }

  protected lastAclAllows(path: string, zxid: number): Verdict {
    return this.#lastAcls.stayedOpen(path, zxid);
  }
}
