// When ACLs and access rules denied one caller, rebuilt from a snapshot and the log. It records only denials, so its size
// follows what is hidden from the caller and not the size of the tree.

import { AccessRules, accessPath, accessSeal, isEpochStart, txnHeaderBytes } from '@corral/core';
import {
  HistoryError,
  LogWalk,
  ancestorsOf,
  leadsToRules,
  matches,
  readSnapshot,
  selectionOf,
  subtreeScope,
  writesOf,
} from '@corral/history';
import type { Archive, NodeTxn, Scope, StoredSnapshot } from '@corral/history';
import type { Instant } from '@corral/member';
import { decodeText, opcodes, parentPath } from '@corral/protocol';
import type { Acl } from '@corral/protocol';

type Periods<T> = (Instant & { readonly value: T })[];

const bytesMax = 4 << 20;
const entryBytes = 150;
const untrackedMax = 1000;
const start: Instant = { zxid: -1, part: 0 };

const periodAt = <T>(periods: Periods<T> | undefined, at: Instant): Periods<T>[number] | undefined =>
  periods?.findLast(({ zxid, part }) => zxid < at.zxid || (zxid === at.zxid && part <= at.part));

export class AclTimeline {
  /** It answers for after < zxid <= upTo. */
  after: number;
  upTo: number;
  /** Without a snapshot, it knows only the ACLs that the log has set. */
  hasSnapshot = false;
  readonly #scope: Scope;
  readonly #allows: (acl: readonly Acl[]) => boolean;
  readonly #readable = new Map<string, Periods<boolean>>();
  readonly #rules: Periods<AccessRules | undefined> = [];
  /** Nodes with denials below them that did not fit into `bytesMax`, and since which zxid. */
  readonly #untracked = new Map<string, number>();
  #bytes = 0;

  constructor(top: string, allows: (acl: readonly Acl[]) => boolean, after: number) {
    this.#scope = subtreeScope(top, Infinity);
    this.#allows = allows;
    this.after = this.upTo = after;
  }

  get isFull(): boolean {
    return this.#bytes > bytesMax;
  }

  /** Whether the ACL of a node in the scope allowed reading. Undefined if that is unknown. */
  wasReadable(path: string, at: Instant): boolean | undefined {
    const known = periodAt(this.#readable.get(path), at)?.value;
    const isUntracked = (above: string): boolean => (this.#untracked.get(above) ?? Infinity) <= at.zxid;
    if (this.#untracked.size > 0 && ancestorsOf(path).some(isUntracked)) return undefined;
    return known ?? (this.hasSnapshot || undefined);
  }

  /** Undefined if the access rules of that time are unknown. */
  rulesAt(at: Instant): { readonly value: AccessRules | undefined } | undefined {
    return periodAt(this.#rules, at);
  }

  /** False if the snapshot is unreadable. */
  async load(snapshot: StoredSnapshot): Promise<boolean> {
    const [denying, seals] = [new Set<number>(), new Set<number>()];
    this.hasSnapshot = true;
    this.#rules.push({ ...start, value: undefined });
    const summary = await readSnapshot(snapshot, {
      session: () => undefined,
      acl: (id, acl) => {
        if (!this.#allows(acl)) denying.add(id);
        if (isSealed(acl)) seals.add(id);
      },
      node: ({ aclId, bytes, pathStart, pathEnd, mzxid, pzxid, dataBytes, dataStart, dataLength }) => {
        // Apache's snapshots are fuzzy: they may show later changes.
        if (!isEpochStart(Math.max(mzxid, pzxid))) this.after = Math.max(this.after, mzxid, pzxid);
        if (!(denying.has(aclId) || seals.has(aclId)) || !this.#scope.keeps(bytes, pathStart, pathEnd)) return;
        const path = decodeText(bytes, pathStart, pathEnd) || '/';
        if (path !== accessPath) this.#set(path, start, !denying.has(aclId));
        else if (seals.has(aclId)) this.#setRules(start, dataBytes.subarray(dataStart, dataStart + dataLength));
      },
    });
    this.after = Math.max(this.after, summary?.lastZxid ?? summary?.digest?.zxid ?? 0);
    return summary !== undefined;
  }

  /** Reads the log up to a zxid, or up to a gap. One call at a time. */
  async extend(archive: Archive, upTo: number): Promise<void> {
    const walk = new LogWalk(archive, this.upTo, upTo, selectionOf(this.#scope, { data: false, failures: false }));
    try {
      await walk.run((record) => {
        const { zxid, type, bytes, view } = record;
        const body = record.start + txnHeaderBytes;
        if (type !== opcodes.setData || leadsToRules(bytes, body + 4, body + 4 + view.getInt32(body)))
          writesOf(record.decode().txn).forEach((write, part) => this.#apply(write, { zxid, part }));
        this.upTo = zxid;
        return true;
      });
      this.upTo = walk.zxid;
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error;
    }
  }

  /** A delete changes nothing: the next create of that path sets an ACL. */
  #apply(write: NodeTxn, at: Instant): void {
    if (write.path !== accessPath) {
      if ('acl' in write && matches(this.#scope.keeps, write.path)) this.#set(write.path, at, this.#allows(write.acl));
    } else if (write.kind === 'delete') this.#rules.push({ ...at, value: undefined });
    else if (write.kind === 'create' ? isSealed(write.acl) : this.#rules.at(-1)?.value !== undefined)
      if ('data' in write) this.#setRules(at, write.data);
  }

  #setRules(at: Instant, data: Uint8Array | null): void {
    this.#bytes += entryBytes + (data?.length ?? 0);
    this.#rules.push({
      ...at,
      value: AccessRules.from(data, 'stored') ?? new AccessRules({ enabled: true, roles: {} }),
    });
  }

  #set(path: string, at: Instant, value: boolean): void {
    const periods = this.#readable.get(path) ?? [];
    if (value === (periods.at(-1)?.value ?? (this.hasSnapshot || undefined))) return;
    if (this.isFull && path !== '/') return this.#untrack(path, at.zxid);
    this.#bytes += entryBytes + path.length;
    periods.push({ ...at, value });
    this.#readable.set(path, periods);
  }

  /** Gives up a subtree, if possible one that is hidden anyway. */
  #untrack(path: string, zxid: number): void {
    const hidden = ancestorsOf(path).find(
      (above) =>
        this.#untracked.has(above) ||
        (this.#scope.includes(above) && this.#readable.get(above)?.at(-1)?.value === false),
    );
    const top = this.#untracked.size < untrackedMax ? (hidden ?? parentPath(path)) : '/';
    if (!this.#untracked.has(top)) this.#untracked.set(top, zxid);
  }
}

const isSealed = (acl: readonly Acl[]): boolean => acl.at(0)?.id.scheme === accessSeal[0].id.scheme;
