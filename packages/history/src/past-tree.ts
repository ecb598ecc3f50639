// A part of the tree as it was at a past zxid, rebuilt by applying the log to a snapshot as recovery does.

import { accessPath, isEpochStart, openAclId, txnHeaderBytes, txnKinds } from '@corral/core/storage';
import type { AccessRules, RestoredState, TxnHeader, TxnRecord } from '@corral/core';
import { byteText, errorCodes, errorTxnType, opcodes, openAcl, parentPath, systemPaths } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { GapError, HistoryError, chargeAcls, readSnapshot, replayState } from './archive.ts';
import type { Archive, StoredSnapshot } from './archive.ts';
import { LogWalk } from './log-walk.ts';
import { causeOf, nodeAt, stateOf, writesOf } from './nodes.ts';
import type { NodeTxn, Revision, Tree } from './nodes.ts';
import { leadsToRules, matches, selectionOf } from './scope.ts';
import type { Scope } from './scope.ts';
import { SnapshotAcls } from './snapshot-acls.ts';

export interface Listener {
  /** Called before a node changes. If it returns false, the change is not reported to `changed`. */
  readonly shows?: ((path: string, past: PastTree) => boolean) | undefined;
  /** If the replay omits node data, a setData is replayed only if this accepts its time. */
  readonly wantsSetData?: (time: number) => boolean;
  /** Receives the start of a range without `after`. A fuzzy snapshot hides the first changes after its own zxid. */
  readonly beginsAfter?: (zxid: number) => void;
  /** Receives each failed write or multi, in or out of scope: the log has no path for it. */
  readonly failed?: (session: SessionId, code: number, parts: number, time: number) => void;
  readonly changed: (revision: Revision, past: PastTree) => void;
}

/** Memory of a node apart from its path and data. */
const nodeBytes = 150;

/** The transaction types whose body begins with the path of the node that they change. */
const writeTypes = new Set(
  [...txnKinds].filter(([, kind]) => ['create', 'delete', 'setData', 'setAcl'].includes(kind)).map(([type]) => type),
);

export class PastTree {
  #archive: Archive;
  readonly #scope: Scope;
  readonly #state: RestoredState;
  #zxid = 0;
  /** Zxid of the last transaction that contradicted the replayed tree, for example by an unexpected version. */
  #lastMisfit = 0;
  /** Apache's snapshots are fuzzy: they may contain parts of the transactions up to this zxid. */
  exactFrom = 0;
  /** True if the snapshot does not record its end, so it may have changes from after the end of the archive. */
  mayBeAhead = false;

  private constructor(archive: Archive, scope: Scope) {
    this.#archive = archive;
    this.#scope = scope;
    this.#state = replayState(archive.ttlNodes);
    // Quota usage cannot be computed from a part of the tree.
    this.#state.tree.observers = [this.#state.access];
    this.#state.tree.acls.shareWith(archive.liveAcls);
    archive.onTree?.(this.#state.tree);
  }

  /** Loads the nodes in `scope` from a snapshot. Undefined if it is unreadable, or a log gap hides where it ends. */
  static async load(archive: Archive, scope: Scope, snapshot: StoredSnapshot): Promise<PastTree | undefined> {
    const first = new PastTree(archive, scope);
    const outcome = await first.#load(snapshot);
    if (outcome !== 'end unknown') return outcome && first;
    // ZooKeeper 3.5 does not record when a snapshot ended. A trial replay finds the transactions that it already has.
    const [newest, next] = [first.exactFrom, archive.snapshots.find(({ zxid }) => zxid > snapshot.zxid)];
    first.exactFrom = Infinity;
    try {
      await first.advance(next?.zxid ?? archive.lastZxid);
    } catch (error) {
      if (error instanceof GapError) return undefined;
      throw error;
    }
    const second = new PastTree(archive, scope);
    if ((await second.#load(snapshot)) === undefined) return undefined;
    second.exactFrom = Math.max(newest, first.#lastMisfit);
    second.mayBeAhead = next === undefined;
    return second;
  }

  get tree(): Tree {
    return this.#state.tree;
  }

  get rules(): AccessRules | undefined {
    return this.#state.access.rules;
  }

  /** Lets `advance` go on in a newer archive of the same history. */
  continuedIn(archive: Archive): this {
    this.#archive = archive;
    return this;
  }

  /** Replays the log up to a zxid. Throws HistoryError, after which the tree is unusable. */
  async advance(upTo: number, listener?: Listener): Promise<void> {
    const needs = { data: needsData(this.#scope, listener), failures: listener?.failed !== undefined };
    const walk = new LogWalk(this.#archive, this.#zxid, upTo, selectionOf(this.#scope, needs));
    await walk.run((record) => {
      const told = record.zxid > this.exactFrom ? listener : undefined;
      if (told?.failed !== undefined) reportFailure(record, told.failed);
      if (!this.#isAffectedBy(record, listener) || this.apply(record.decode(), record.previous, told)) return true;
      throw new GapError(record.previous, 'the next transaction does not fit the tree, so earlier ones are missing');
    });
    this.#zxid = walk.zxid;
  }

  async #load(snapshot: StoredSnapshot): Promise<'loaded' | 'end unknown' | undefined> {
    const [state, { keeps, omitsData, omitsAcls }] = [this.#state, this.#scope];
    const acls = new SnapshotAcls(state.tree.acls);
    let newest = snapshot.zxid;
    const summary = await readSnapshot(snapshot, {
      session: () => undefined,
      ...acls.sink,
      node: (node) => {
        if (!keeps(node.bytes, node.pathStart, node.pathEnd)) return;
        if (omitsData === true && !leadsToRules(node.bytes, node.pathStart, node.pathEnd)) node.dataLength = -1;
        if (omitsAcls === true) node.aclId = openAclId;
        const changed = Math.max(node.mzxid, node.pzxid);
        if (changed > newest && !isEpochStart(changed)) newest = changed;
        state.node(node);
      },
      nodesRead: () => {
        state.nodesRead();
        this.#checkMemory();
      },
    });
    if (summary === undefined || state.tree.count === 0) return undefined;
    if (!(await acls.complete(snapshot, () => this.#checkMemory()))) return undefined;
    state.snapshotDone({ zxid: snapshot.zxid as Zxid });
    this.#zxid = snapshot.zxid;
    const end = summary.lastZxid ?? summary.digest?.zxid ?? 0;
    this.exactFrom = Math.max(newest, end);
    return end === 0 && snapshot.zxid > 0 ? 'end unknown' : 'loaded';
  }

  #isAffectedBy(record: LogWalk, listener: Listener | undefined): boolean {
    const { type, view, start } = record;
    const body = start + txnHeaderBytes;
    if (type === opcodes.closeSession)
      return this.tree.ephemeralCount > 0 && this.tree.ephemeralsOf(view.getBigInt64(start)).size > 0;
    if (type === opcodes.setData && this.#scope.omitsData === true && listener?.wantsSetData?.(record.time) !== true)
      return leadsToRules(record.bytes, body + 4, body + 4 + view.getInt32(body));
    if (type !== opcodes.multi) return this.#isKept(record, type, body);
    // Each part of a multi is a type, a length and a body.
    for (let left = view.getInt32(body), at = body + 4; left > 0; left--, at += 8 + view.getInt32(at + 4))
      if (this.#isKept(record, view.getInt32(at), at + 8)) return true;
    return false;
  }

  #isKept({ bytes, view }: LogWalk, type: number, body: number): boolean {
    if (writeTypes.has(type)) return this.#scope.keeps(bytes, body + 4, body + 4 + view.getInt32(body));
    // An unknown transaction type may change any node, so let the decoder reject it.
    return type > 0 && !txnKinds.has(type);
  }

  /** Applies the transaction after `previous`. False if it contradicts the tree, which is then unusable. */
  apply({ header, txn }: TxnRecord, previous: number, listener?: Listener): boolean {
    const { tree } = this.#state;
    const writes = txn.kind === 'closeSession' ? this.#ephemeralDeletes(header) : writesOf(txn);
    const changed = new Map<string, Pick<Revision, 'op' | 'before'>>();
    for (const write of writes) {
      const { path, kind: op } = write;
      if (txn.kind === 'multi' && !matches(this.#scope.keeps, path)) continue;
      // The index delivers such a write only by chance, which must not change the result.
      if (op === 'setData' && path !== accessPath && !needsData(this.#scope, listener)) continue;
      const node = tree.find(path);
      if (!this.#fits(write, node)) this.#lastMisfit = header.zxid;
      if (this.#lastMisfit > this.exactFrom) return false;
      if (listener && !changed.has(path) && this.#scope.includes(path) && listener.shows?.(path, this) !== false)
        changed.set(path, { op, before: stateOf(tree, node) });
      if (this.#scope.omitsData === true && 'data' in write && path !== accessPath) write.data = null;
      tree.apply(header, this.#scope.omitsAcls === true && 'acl' in write ? { ...write, acl: openAcl } : write);
    }
    tree.digest.settle();
    // The limit does not count the memory that deleted nodes and replaced values have left.
    if (tree.memory.tick()) tree.memory.slice();
    this.#checkMemory();
    const { zxid, time, clientId: session } = header;
    const info = { zxid, previous, time, session, cause: causeOf(txn) };
    for (const [path, { op, before }] of changed) {
      const after = nodeAt(tree, path);
      const net = after === undefined ? 'delete' : after.czxid === zxid ? 'create' : op;
      if (before !== undefined || after !== undefined)
        listener?.changed({ txn: info, op: net, path, before, after }, this);
    }
    return true;
  }

  /** The log does not always list the nodes that a closeSession deletes, but the tree knows them. */
  #ephemeralDeletes({ clientId }: TxnHeader): NodeTxn[] {
    const paths = [...this.tree.ephemeralsOf(clientId)].map((node) => this.tree.path(node));
    return paths.sort().map((path) => ({ kind: 'delete', code: 2, path }));
  }

  #fits(write: NodeTxn, node: number): boolean {
    const { tree } = this;
    // Accept any version of /zookeeper/config, because servers also write it without a transaction.
    if (write.path === systemPaths.config) return true;
    if (write.kind === 'create') return node < 0 && tree.find(parentPath(write.path)) >= 0;
    if (node < 0) return false;
    if (write.kind === 'delete' || (write.kind === 'setData' && this.#skipsSetData(write.path))) return true;
    const current = write.kind === 'setData' ? tree.version(node) : tree.aversion(node);
    // Versions wrap around, and skip -1 in some releases.
    return write.version === current + 1 || write.version <= 0;
  }

  #skipsSetData(path: string): boolean {
    const { omitsData, omitsAncestorData, includes } = this.#scope;
    return omitsData === true || (omitsAncestorData === true && !includes(path));
  }

  #checkMemory(): void {
    const { memoryMax, onMemory } = this.#archive;
    const bytes = this.tree.dataBytes + nodeBytes * this.tree.count;
    chargeAcls(this.#archive, this.tree.acls.heapBytes);
    if (bytes <= memoryMax) return onMemory?.(bytes, 'nodes');
    throw new HistoryError(
      'tooLarge',
      `replaying this subtree needs more than ${byteText(memoryMax)} of memory; choose a smaller subtree`,
    );
  }
}

export const needsData = ({ omitsData }: Scope, listener: Listener | undefined): boolean =>
  omitsData !== true || listener?.wantsSetData !== undefined;

function reportFailure({ type, view, start, time }: LogWalk, failed: NonNullable<Listener['failed']>): void {
  const body = start + txnHeaderBytes;
  if (type === errorTxnType) return failed(view.getBigInt64(start) as SessionId, view.getInt32(body), 1, time);
  if (type !== opcodes.multi) return;
  const parts = view.getInt32(body);
  for (let left = parts, at = body + 4; left > 0; left--, at += 8 + view.getInt32(at + 4)) {
    const code = view.getInt32(at) === errorTxnType && view.getInt32(at + 4) === 4 ? view.getInt32(at + 8) : 0;
    if (code !== 0 && code !== errorCodes.RuntimeInconsistency)
      return failed(view.getBigInt64(start) as SessionId, code, parts, time);
  }
}
