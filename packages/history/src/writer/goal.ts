// The goal of a restore, undo, import, sync, cp or mv. plan.ts compares a goal with the live tree, schedule.ts
// orders the writes, check.ts tries them, apply.ts sends them, and verify.ts compares again.

import { timeShare } from '@corral/platform';
import type { NodeState } from '../nodes.ts';

export interface Target {
  /** The wanted node; undefined to delete it. */
  readonly node: NodeState | undefined;
  /**
   * Limits the changes to an existing node: to its data, its ACL, its sequence counter (`existence`), or its data and
   * counter (`content`). With `nothing`, a missing node is not created either.
   */
  readonly only?: 'data' | 'acl' | 'existence' | 'content' | 'nothing' | undefined;
  /** The only live state that may be replaced; null if the node must not exist. By default any state may be. */
  readonly expected?: NodeState | null;
  /** Whether the live node is another client's, which reused this sequence number. By default the data decides. */
  readonly collides?: boolean | undefined;
  /** True if the history shows that a live node at this path may have started to count from 0 again. */
  readonly wasReset?: boolean;
}

/** True if the target covers the node's data, its ACL and its sequence counter. */
export const wantsWholeNode = ({ only }: Target): boolean => only === undefined;

/** True if a missing node is created, but an existing one keeps its data and ACL. Its counter may still be raised. */
export const wantsOnlyExistence = ({ only }: Target): boolean => only === 'existence';

export const wantsOnlyData = ({ only }: Target): boolean => only === 'data';

/** True if the node is neither created, changed nor deleted. */
export const wantsNoChange = ({ only }: Target): boolean => only === 'nothing';

/** warnings.ts has the texts. */
export interface Warning {
  readonly reason:
    | `counter${'Unknown' | 'Large' | 'Refused'}`
    | 'types'
    | 'closed'
    | 'open'
    | 'quota'
    | 'quotaUnknown'
    | 'unchecked';
  readonly paths: readonly string[];
}

export interface Goal {
  /** The zxid of the past state to restore; 0 for a copy. */
  readonly at: number;
  /** The wanted state of each node, by path. The parent of a target is a target too. */
  readonly targets: ReadonlyMap<string, Target>;
  /** Live nodes at and below this path that are not targets get deleted. */
  readonly prunes?: string | undefined;
  /** The root of the written subtree. The write fails if another client deletes it meanwhile. */
  readonly top?: string | undefined;
  /**
   * Absent for a restore, which is marked in the log, and deletes first to make room under a quota. A copy deletes last,
   * so that a failure loses nothing. A move is a copy in one transaction. Only `delete` removes ephemeral nodes.
   */
  readonly mode?: 'copy' | 'move' | 'delete';
  /** The audiences at the paths of those targets that have one: see readers.ts. */
  readonly audiences?: ReadonlyMap<string, string | undefined>;
  /** True if the user has chosen to write protected values under other ACLs or access rules. */
  readonly allowsOtherReaders?: boolean | undefined;
  /** Warnings about the source. They apply if the plan creates a node. */
  readonly warnings?: readonly Warning[];
  /** What the user can do if other clients' changes are in the way. */
  readonly advice?: string | undefined;
}

export const isRestore = ({ mode }: Goal): boolean => mode === undefined;

export const withAdvice = (problem: string, { advice }: Goal): string =>
  advice === undefined ? problem : `${problem}\n${advice}`;

/** Nodes that are processed in one turn of the event loop. */
export const nodesPerTurn = 256;

/** Runs `work` for each item in order, and lets a server's event loop run in between. */
export async function inTurns<T>(items: Iterable<T>, work: (item: T) => void | Promise<void>): Promise<void> {
  let count = 0;
  for (const item of items) {
    const pending = work(item);
    if (pending !== undefined) await pending;
    if (++count % nodesPerTurn === 0) await timeShare.slice('scans');
  }
}

const listedMax = 10;

export function listText(items: readonly string[]): string {
  const more = items.length > listedMax ? `, and ${items.length - listedMax} more` : '';
  return items.slice(0, listedMax).join(', ') + more;
}
