// The writer's access to an ensemble. The CLI implements it with a client, and the HTTP API with its caller's session.

import { parentPath } from '@corral/protocol';
import type { Acl, ErrorName, OpName } from '@corral/protocol';
import type { NodeState } from '../nodes.ts';
import { isWithin } from '../scope.ts';
import { inTurns } from './goal.ts';
import type { Goal } from './goal.ts';

export type NodeStat = Pick<NodeState, 'czxid' | 'version' | 'aversion' | 'sequence'>;
export type ErrorCode = Exclude<ErrorName, 'Ok'>;

/** A random digest identity. Its `ids` are those that servers derive with the usual algorithms. */
export interface Key {
  readonly credential: string;
  readonly ids: readonly { readonly scheme: string; readonly id: string }[];
}

export type KeyedSession = Pick<LiveTree, 'send'> & { readonly close?: () => unknown };

export interface LiveTree {
  /** Prepends the chroot. */
  fullPath(path: string): string;
  /** Waits until reads see every committed write. */
  sync(): Promise<unknown>;
  /** A node is undefined if it is missing, and `unreadable` without the read permission. */
  read(paths: readonly string[]): Promise<(NodeState | undefined)[]>;
  stat(paths: readonly string[]): Promise<((NodeStat & Pick<NodeState, 'acl'>) | undefined)[]>;
  /** The paths of all children of these nodes, except /zookeeper. */
  children(paths: readonly string[]): Promise<string[]>;
  /** Returns the reply to an encoded request, or the server's error. Throws if the outcome is unknown. */
  send(op: OpName, path: string, body: Uint8Array): Promise<{ body: Uint8Array; zxid: number } | ErrorCode>;
  /** True if a request of this size is within jute.maxbuffer. */
  accepts(bytes: number): Promise<boolean>;
  /** The session's identities. A digest id may lack its hash, and the scheme `auth` stands for an unknown login. */
  identities(): Promise<readonly Acl['id'][]>;
  /** A session that has the writer's key too, and that nobody else uses. */
  withKey(key: Key): Promise<KeyedSession>;
  /** The audience of each path, even of a missing node. Undefined also if the server does not tell it. */
  audiences(paths: readonly string[]): Promise<(string | undefined)[]>;
  /** True if the copies and exports of container and TTL nodes are persistent, as in the CLI. A move keeps types. */
  readonly copiesAsPersistent?: boolean;
  /** Aborts when the user stops the process. It is called only by a run that must clean up first. */
  readonly interrupted?: () => AbortSignal;
  /** Called for each transaction, whether or not it commits. */
  readonly onSend?: (operations: number) => void;
  /** Builds the error that the caller's users expect for a code. `option` names one that would avoid it. */
  error(code: ErrorCode | 'TooLarge', op: OpName, path: string, message?: string, option?: 'largeCounters'): Error;
}

/** The live nodes by path, parents first: the targets that exist, and all nodes below `Goal.prunes`. */
export type LiveNodes = ReadonlyMap<string, NodeState>;

/** Stands for a node that exists but cannot be read. Its czxid and versions match any. */
export const unreadable: NodeState = {
  ...{ data: null, acl: [], kind: 'persistent', ttlMs: 0, children: 0, sequence: 0 },
  ...{ version: -1, aversion: -1, czxid: -1, mzxid: -1, mtime: 0 },
};

const nodesPerRead = 1024;

/** Reads level by level, so that a missing subtree costs one request. Targets that should exist are read together. */
export async function walkLive(
  tree: LiveTree,
  { targets, prunes }: Goal,
  visit: (path: string, node: NodeState) => void,
  shouldExist = false,
): Promise<void> {
  await tree.sync();
  const isPruned = (path: string): boolean => prunes !== undefined && isWithin(path, prunes);
  const below = new Map<string, string[]>();
  const roots = prunes === undefined || targets.has(prunes) ? [] : [prunes];
  await inTurns(targets.keys(), (path) => {
    const parent = parentPath(path);
    if (path === '/' || !targets.has(parent) || (shouldExist && prunes === undefined)) roots.push(path);
    else if (below.has(parent)) below.get(parent)!.push(path);
    else below.set(parent, [path]);
  });
  for (let level = roots; level.length > 0;) {
    const [listed, known]: [string[], string[]] = [[], []];
    for (let start = 0; start < level.length; start += nodesPerRead)
      await inTurns((await tree.read(level.slice(start, start + nodesPerRead))).entries(), ([at, node]) => {
        if (node === undefined) return;
        const path = level[start + at];
        visit(path, node);
        if (node === unreadable || !isPruned(path)) known.push(path);
        else if (node.children > 0) listed.push(path);
      });
    level = known.flatMap((path) => below.get(path) ?? []).concat(await tree.children(listed));
  }
}

export async function readVisible(tree: LiveTree, goal: Goal): Promise<LiveNodes> {
  const live = new Map<string, NodeState>();
  await walkLive(tree, goal, (path, node) => void live.set(path, node));
  return live;
}

/** Like `readVisible`, but throws NoAuth for an unreadable node that the goal would compare or list. */
export async function readLive(tree: LiveTree, goal: Goal): Promise<LiveNodes> {
  const [live, { targets, prunes }] = [await readVisible(tree, goal), goal];
  for (const [path, node] of live) {
    if (node !== unreadable) continue;
    const { only } = targets.get(path) ?? {};
    if ((only !== 'existence' && only !== 'nothing') || (prunes !== undefined && isWithin(path, prunes)))
      throw tree.error('NoAuth', 'getData', path);
  }
  return live;
}
