// Invariant 74: a snapshot or log that is set aside never changes or disappears. Invariant 75: a transaction that a
// TRUNC cuts is durably set aside first, unless the server's present leader has proposed it. Invariant 78: a server
// cannot know who else has an uncommitted transaction, so whatever removes a log or a snapshot leaves a copy of it.
// That leader's proposals are exempt again, and so is a transaction that changes no node, because a SNAP compares trees.
// A setACL leaves no zxid in its node, so an equal one that was committed later counts as its copy.

import { readTxnPayload } from '@corral/core';
import type { Txn } from '@corral/core';
import { systemPaths } from '@corral/protocol';
import { hashBytes } from '../base/trace.ts';
import type { SimDisk } from '../disk/disk.ts';
import type { SimFile } from '../disk/sim-file.ts';
import { txnsIn } from '../ghost/durable-history.ts';
import type { LoggedTxn } from '../ghost/durable-history.ts';
import { epochOfZxid, hex } from '../ghost/ghost.ts';
import type { Ghost, Proposal, ServerView } from '../ghost/ghost.ts';
import { rules } from '../ghost/rules.ts';

const asideFile = /\/(?:discarded|damaged|differing)-[^/]*\/(log|snapshot)\.(\w+)$/;
const hashOf = ({ cached, size }: SimFile): number => hashBytes(cached, 0, size);
const txnOf = ({ payload }: Proposal): Txn => readTxnPayload(payload, 0, payload.length).txn;

export class SetAside {
  readonly #ghost: Ghost;
  readonly #view: ServerView;
  readonly #disk: SimDisk;
  /** The hash of each durable file, by path. */
  readonly #known = new Map<string, number>();

  constructor(ghost: Ghost, view: ServerView, disk: SimDisk) {
    this.#ghost = ghost;
    this.#view = view;
    this.#disk = disk;
  }

  /** Call before a fault destroys files. */
  forget(): void {
    this.#known.clear();
  }

  changed(path: string): void {
    if (this.#disk.names.size === 0) this.forget();
    else if (this.#known.has(path)) this.check();
  }

  check(): void {
    for (const [path, hash] of this.#known) {
      const file = this.#disk.names.get(path);
      if (file === undefined || hashOf(file) !== hash)
        this.#ghost.fail(rules.setAsideDataStays, `server ${this.#view.sid} has deleted or changed ${path}`);
    }
    for (const [path, file] of this.#files)
      if (!this.#known.has(path) && hashOf(file) === hashBytes(file.durable, 0, file.durableSize))
        this.#known.set(path, hashOf(file));
  }

  removed(txns: readonly LoggedTxn[]): void {
    this.#checkCut(txns);
    this.#checkCopies(txns.flatMap(({ zxid }) => this.#ghost.proposals.get(zxid) ?? []));
  }

  snapshotRemoved(zxid: number): void {
    this.#checkCopies(this.#uncommittedIn(zxid));
  }

  #checkCopies(removed: readonly Proposal[]): void {
    const { sid, history, isDamaged, hasLostData, cutBy } = this.#view;
    if (isDamaged || hasLostData) return;
    for (const txn of removed) {
      const { zxid } = txn;
      if (this.#ghost.committedHash.has(zxid) || epochOfZxid(zxid) === history.acceptedEpoch) continue;
      if (history.find(zxid) !== undefined || history.snapshots.some((at) => this.#includes(at, txn))) continue;
      if (!changesNode(txnOf(txn)) || this.#isRepeatedSetAcl(txn)) continue;
      const copy = this.#copyOf(txn);
      if (copy === undefined)
        return this.#ghost.fail(rules.noOnlyCopyIsDropped, `server ${sid} has dropped its copy of ${hex(zxid)}`);
      const snapshots = copy.replace(/[^/]+$/, 'snapshot.');
      const isTail = !this.#files.some(([path]) => path.startsWith(snapshots));
      this.#ghost.mark('a SNAP sets only a tail aside', cutBy === 'snap' && isTail);
    }
  }

  #isRepeatedSetAcl(dropped: Proposal): boolean {
    const txn = txnOf(dropped);
    if (txn.kind !== 'setAcl') return false;
    const { committed, proposals } = this.#ghost;
    return committed.some(({ zxid }) => {
      const other = txnOf(proposals.get(zxid)!);
      return zxid > dropped.zxid && other.kind === 'setAcl' && JSON.stringify(other) === JSON.stringify(txn);
    });
  }

  #checkCut(txns: readonly LoggedTxn[]): void {
    const { sid, history, isDamaged, hasLostData, cutBy } = this.#view;
    const cut = txns.filter(({ zxid }) => zxid > history.base && epochOfZxid(zxid) !== history.acceptedEpoch);
    if (cut.length === 0 || cutBy !== 'trunc' || isDamaged || hasLostData) return;
    const lost = cut.find((txn) => this.#copyOf(txn) === undefined);
    if (lost !== undefined)
      return this.#ghost.fail(rules.cutIsSaved, `server ${sid} has cut ${hex(lost.zxid)} without a durable copy`);
    this.#ghost.mark('a cut transaction is set aside');
    this.check();
  }

  /** The path of a set-aside file that has the transaction. */
  #copyOf(txn: LoggedTxn): string | undefined {
    return this.#files.find(([path, file]) => {
      const [, kind, suffix] = asideFile.exec(path)!;
      if (kind === 'snapshot') return this.#includes(Number.parseInt(suffix, 16), txn);
      return txnsIn(file).some(({ zxid, hash }) => zxid === txn.zxid && hash === txn.hash);
    })?.[0];
  }

  /** A snapshot with a higher zxid may be of another branch of the history. */
  #includes(snapshot: number, { zxid }: LoggedTxn): boolean {
    let at = this.#ghost.lastTxnAt(snapshot);
    while (at > zxid) at = this.#ghost.proposals.get(at)?.previous ?? 0;
    return at === zxid;
  }

  #uncommittedIn(snapshot: number): Proposal[] {
    const { proposals, committedHash } = this.#ghost;
    const found: Proposal[] = [];
    for (let at = proposals.get(snapshot); at && !committedHash.has(at.zxid); at = proposals.get(at.previous))
      found.push(at);
    return found;
  }

  get #files(): [path: string, file: SimFile][] {
    return [...this.#disk.durableNames].filter(([path]) => asideFile.test(path) && !this.#disk.mayVanish(path));
  }
}

function changesNode(txn: Txn): boolean {
  if (txn.kind === 'multi') return txn.parts.every(({ kind }) => kind !== 'error') && txn.parts.some(changesNode);
  if (txn.kind === 'closeSession') return (txn.paths?.length ?? 0) > 0;
  return 'path' in txn && txn.kind !== 'check' && txn.path !== systemPaths.config;
}
