// The goals of import, sync, copy and move.

import { absolutePath, openAcl, parentPath } from '@corral/protocol';
import type { NodeState } from '../nodes.ts';
import { numberOf } from './counters.ts';
import { inTurns } from './goal.ts';
import type { Goal, Target } from './goal.ts';
import type { LiveNodes, LiveTree } from './live-tree.ts';
import { isUnfilled, planOf } from './plan.ts';
import type { Plan, Step } from './plan.ts';
import { warningOf } from './warnings.ts';

type Content = Pick<NodeState, 'data' | 'acl' | 'kind' | 'ttlMs' | 'audience' | 'hidesKind'>;

export interface SourceNode extends Content {
  /** Relative to the root of the source. */
  readonly path: string;
  /** A file may omit the sequence counter. */
  readonly sequence: number | undefined;
}

export interface CopyOptions {
  readonly to: string;
  /** The policy for existing nodes. */
  readonly existing: Pick<Target, 'only' | 'expected'>;
  /** False to omit the sequence counters. */
  readonly counters: boolean;
  /** See `Goal.allowsOtherReaders`. */
  readonly allowOtherReaders?: boolean | undefined;
  /** True to delete the nodes that the source lacks. */
  readonly prunes?: boolean;
  /** Called for each target, including implied parents. It may throw to limit the goal's size. */
  readonly onTarget?: (path: string) => void;
}

const impliedParent: Content = { kind: 'persistent', ttlMs: 0, data: new Uint8Array(0), acl: openAcl };

const stateOf = ({ kind, ttlMs, data, acl, audience }: Content, sequence: number): NodeState => ({
  data,
  acl,
  audience,
  kind,
  ttlMs,
  sequence,
  version: 0,
  aversion: 0,
  czxid: 0,
  mzxid: 0,
  mtime: 0,
  children: 0,
});

export async function goalOfCopy(tree: LiveTree, nodes: readonly SourceNode[], options: CopyOptions): Promise<Goal> {
  const { to, existing, counters, onTarget } = options;
  const targets = new Map<string, Target>();
  const ruled: string[] = [];
  await inTurns(nodes, (node) => {
    const path = absolutePath(to, node.path);
    if (node.audience !== undefined) ruled.push(path);
    onTarget?.(path);
    targets.set(path, { node: stateOf(node, counters ? (node.sequence ?? 0) : 0), ...existing });
  });
  const uncounted = new Set<string>();
  // The loop also visits the ancestors that it adds.
  await inTurns(targets.keys(), (path) => {
    const parent = parentPath(path);
    // A timestamp in a name has no leading zero.
    if (counters && numberOf(path) < 1e9 && !targets.get(parent)?.node!.sequence) uncounted.add(parent);
    if (targets.has(parent)) return;
    onTarget?.(parent);
    targets.set(parent, { node: stateOf(impliedParent, 0), only: 'existence' });
  });
  const warnings = [
    ...warningOf('types', nodes.some(({ hidesKind }) => hidesKind) ? [to] : []),
    ...warningOf('counterUnknown', [...uncounted]),
  ];
  const audiences = new Map((await tree.audiences(ruled)).map((audience, at) => [ruled[at], audience]));
  const [prunes, allowsOtherReaders] = [options.prunes === true ? to : undefined, options.allowOtherReaders];
  return { at: 0, mode: 'copy', targets, warnings, top: to, prunes, audiences, allowsOtherReaders };
}

/** An import or sync never changes the data or ACL of the root, and never deletes it. */
export function sparingRoot(goal: Goal): Goal {
  const root = stateOf(impliedParent, goal.targets.get('/')?.node?.sequence ?? 0);
  return { ...goal, targets: new Map(goal.targets).set('/', { node: root, only: 'existence' }) };
}

/** Plans a copy that also deletes its source, which must still be in the state `source`. */
export function planOfMove(copy: Goal, destination: LiveNodes, source: LiveNodes): Promise<Plan> {
  const targets = new Map(copy.targets);
  for (const path of source.keys()) targets.set(path, { node: undefined });
  return planOf({ ...copy, mode: 'move', targets }, new Map([...destination, ...source]));
}

/** True if a step replaces data, rather than completing an interrupted create. */
export const overwrites = ({ op, before }: Step): boolean => op === 'setData' && !isUnfilled(before!);
