// The interface between the handlers and the tree. A server implements it with its own state (operations/local-*.ts),
// and `corral console` with a client. An instance serves one request, with the permissions of its caller.

import type { Autopsy, Node, NodeAcl, RouteOutput, RouteRequest, Stat } from '@corral/api';
import type { Archive, LiveTree, NodeState, PastTree, Plan, Scope } from '@corral/history';
import type { Stat as WireStat } from '@corral/protocol';
import type { ClientLabels } from '@corral/storage';
import type { Session } from '../session/session.ts';

type Scan<N extends 'GET /tree' | 'GET /search' | 'GET /space'> = (
  query: RouteRequest<N>['query'],
) => Promise<RouteOutput<N>>;

/** Paths are relative to `chroot`, except in the encoded records of `send`. Failures are ProblemErrors. */
export interface TreeAccess extends Pick<Session, 'call' | 'send'> {
  /** Empty for the whole tree. */
  readonly chroot: string;
  readonly requestBytesMax: number;
  /** True if the server is known to refuse TTL nodes. */
  readonly refusesTtl: boolean;
  /** The newest zxid that reads are known to see. */
  lastZxid(): number;
  /** The zxid at which a snapshot last replaced the tree, or 0. */
  restoredAt(): number;
  kindOf(path: string, stat: WireStat): Pick<Node, 'kind' | 'ttlMs'>;
  /** The Stat for a precondition; undefined for a missing node. It may bypass the ACL, so it must not be shown. */
  peek(path: string): Promise<Stat | undefined>;
  acl(path: string): Promise<NodeAcl>;
  readonly children: Scan<'GET /tree'>;
  readonly search: Scan<'GET /search'>;
  readonly space: Scan<'GET /space'>;
  /** The tree for the subtree writer. `bytesMax` limits what it reads after each sync. */
  live(bytesMax: number): LiveTree;
}

/** A caller's access to a replayed tree. */
export interface PastPolicy {
  readonly seesName: (path: string, past: PastTree) => boolean;
  mayRead(path: string, past: PastTree, revision?: NodeState): boolean;
}

/** The history of the tree. All paths are full paths, as in the log. */
export interface HistoryAccess extends Pick<TreeAccess, 'live'> {
  archive(): Promise<Archive>;
  labels(): ClientLabels;
  /**
   * For replays of the subtree `top` from a zxid on, by default from the start of the history. One that asks about
   * revisions, or keeps only a part of the subtree, gives its `scope`.
   */
  policy(top: string, after?: number, scope?: Scope): Promise<PastPolicy>;
  /** True if `policy` hides the node, or with `isDeep` its children. */
  readonly isRestricted?: (path: string, isDeep: boolean) => boolean;
  /** The members that did not give their history, if `archive` has asked any. */
  readonly unheard?: () => Autopsy['unheard'] | undefined;
  /** Converts a failure to read the archive to a ProblemError, and returns other errors as they are. */
  readonly problemOf?: (error: unknown) => unknown;
  /** True if the node exists now. Without it, the log decides. */
  readonly exists?: (path: string) => boolean;
  /** Throws if the history is from another ensemble than the live nodes of the plan. */
  readonly checkEnsemble?: (plan: Plan, archive: Archive) => Promise<void>;
}
