// Finds the nodes whose last setACL denied one caller. The tree forgets that ACL when the node is deleted.

import { readTxnPayload, recordPrefixBytes } from '@corral/core/storage';
import type { SetAclTxn } from '@corral/core';
import { timeShare } from '@corral/platform';
import { isNextVersion, opcodes } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { fieldAt, recordEnd, viewOf } from '@corral/storage';
import type { Span } from '@corral/storage';
import type { Archive } from './archive.ts';
import { isGap, readForward } from './cursor.ts';
import { matches, selectionOf, subtreeScope } from './scope.ts';
import type { Scope } from './scope.ts';

const bytesMax = 4 << 20;
const entryBytes = 150;

export class LastAcls {
  /** The range of the log that has been read. */
  span: Span;
  readonly #scope: Scope;
  readonly #allows: (acl: readonly Acl[]) => boolean;
  /** By path, oldest first. */
  readonly #changes = new Map<string, { zxid: number; version: number; denies: boolean }[]>();
  /** The newest denial that did not fit into `bytesMax`. */
  #droppedZxid = -1;
  #bytes = 0;

  constructor(top: string, allows: (acl: readonly Acl[]) => boolean, after: number) {
    this.#scope = subtreeScope(top, Infinity);
    this.#allows = allows;
    this.span = { after, upTo: after };
  }

  /** False if a node at this path was closed for good at or after `since`. Undefined if that is unknown. */
  stayedOpen(path: string, since: number): boolean | undefined {
    const changes = this.#changes.get(path) ?? [];
    // The ACL version starts again with each new node.
    for (let at = changes.length - 1; at >= 0 && changes[at].zxid >= since; at--) {
      const next = changes.at(at + 1);
      if (changes[at].denies && (next === undefined || !isNextVersion(changes[at].version, next.version))) return false;
    }
    return since > this.#droppedZxid || undefined;
  }

  /** Widens `span`. One call at a time. */
  async extend(archive: Archive, { after, upTo }: Span): Promise<void> {
    await this.#read(archive, { after, upTo: this.span.after });
    await this.#read(archive, { after: this.span.upTo, upTo });
    this.span = { after: Math.min(after, this.span.after), upTo: Math.max(upTo, this.span.upTo) };
  }

  async #read(archive: Archive, span: Span): Promise<void> {
    for await (const run of readForward(archive, span, selectionOf(this.#scope, { data: false, failures: false }))) {
      if (isGap(run)) continue;
      const view = viewOf(run.bytes);
      for (let at = 0; at < run.bytes.length; at = recordEnd(view, at)) {
        if (view.getInt32(at + fieldAt.type) !== opcodes.setACL) continue;
        const { header, txn } = readTxnPayload(run.bytes, at + recordPrefixBytes, recordEnd(view, at) - 1, 'inPlace');
        if (header.zxid >= run.first && header.zxid <= run.last) this.#add(header.zxid, txn as SetAclTxn);
      }
      await timeShare.slice('files');
    }
  }

  #add(zxid: number, { path, acl, version }: SetAclTxn): void {
    const changes = this.#changes.get(path) ?? [];
    const before = changes.findLastIndex((change) => change.zxid <= zxid);
    // A range is read again if its request was canceled.
    if (changes[before]?.zxid === zxid || !matches(this.#scope.keeps, path)) return;
    const denies = !this.#allows(acl);
    this.#bytes += entryBytes + path.length;
    if (this.#bytes <= bytesMax) {
      changes.splice(before + 1, 0, { zxid, version, denies });
      this.#changes.set(path, changes);
    } else if (denies) this.#droppedZxid = Math.max(this.#droppedZxid, zxid);
  }
}
