// Nodes and changes as plain values, which stay valid while a tree changes.

import type { EngineView, SingleTxn, Txn } from '@corral/core';
import type { Acl, SessionId } from '@corral/protocol';

export type Tree = EngineView['tree'];

export interface NodeState {
  readonly data: Uint8Array | null;
  readonly acl: readonly Acl[];
  readonly kind: 'persistent' | 'ephemeral' | 'container' | 'ttl';
  /** 0 unless it is a TTL node. */
  readonly ttlMs: number;
  readonly version: number;
  readonly aversion: number;
  readonly czxid: number;
  readonly mzxid: number;
  readonly mtime: number;
  readonly children: number;
  /** The number that the next sequential child gets. */
  readonly sequence: number;
  /** See `NodeDetails`. Only the nodes of a live tree and of a copy have it. */
  readonly audience?: string | undefined;
  /** True if the server does not tell container and TTL nodes from persistent ones. */
  readonly hidesKind?: boolean;
}

export type NodeTxn = Exclude<SingleTxn, { kind: 'check' | 'error' }>;

export interface TxnInfo {
  readonly zxid: number;
  /** The zxid of the state before the transaction. */
  readonly previous: number;
  readonly time: number;
  readonly session: SessionId;
  readonly cause: 'request' | 'sessionEnd' | 'restore';
}

/** The net effect of one transaction on one node. A node that a multi deletes and creates again counts as created. */
export interface Revision {
  readonly txn: TxnInfo;
  readonly op: NodeTxn['kind'];
  readonly path: string;
  readonly before: NodeState | undefined;
  readonly after: NodeState | undefined;
}

export const nodeAt = (tree: Tree, path: string): NodeState | undefined => stateOf(tree, tree.find(path));

/** Takes a result of `tree.find`. */
export function stateOf(tree: Tree, node: number): NodeState | undefined {
  if (node < 0) return undefined;
  const kind = tree.kind(node);
  return {
    data: tree.data(node),
    acl: tree.acl(node),
    kind,
    ttlMs: kind === 'ttl' ? tree.ttlMs(node) : 0,
    version: tree.version(node),
    aversion: tree.aversion(node),
    czxid: tree.czxid(node),
    mzxid: tree.mzxid(node),
    mtime: tree.mtime(node),
    children: tree.childCount(node),
    sequence: tree.cversion(node),
  };
}

/** The paths at and below `top`, parents first. The tree must not change meanwhile. */
export function* pathsFrom(tree: Tree, top: string): Generator<string> {
  const open = [tree.find(top)];
  for (let node = open.pop(); node !== undefined && node >= 0; node = open.pop()) {
    yield tree.path(node);
    for (let child = tree.firstChild(node); child >= 0; child = tree.nextSibling(child)) open.push(child);
  }
}

/** The creates, deletes and updates of a transaction. A failed multi has none. */
export function writesOf(txn: Txn): NodeTxn[] {
  const parts = txn.kind === 'multi' ? txn.parts : [txn];
  if (parts.some(({ kind }) => kind === 'error')) return [];
  return parts.filter((part): part is NodeTxn => 'path' in part && part.kind !== 'check');
}

/** A multi of an undo or restore begins with this many checks of one node. Apache's log has no other room for a mark. */
export const restoreChecks = 3;

export function causeOf(txn: Txn): TxnInfo['cause'] {
  if (txn.kind === 'closeSession') return 'sessionEnd';
  if (txn.kind !== 'multi' || txn.parts.length <= restoreChecks) return 'request';
  const checked = txn.parts.slice(0, restoreChecks).map((part) => (part.kind === 'check' ? part.path : undefined));
  return checked.every((path) => path !== undefined && path === checked[0]) ? 'restore' : 'request';
}
