// Plans an import, copy, move or delete with the subtree writer.

import { ProblemError } from '@corral/api';
import type { SubtreeChange } from '@corral/api';
import {
  goalOfCopy,
  inTurns,
  isWithin,
  listText,
  overwrites,
  planOf,
  planOfMove,
  readLive,
  readVisible,
  sparingRoot,
  unreadable,
} from '@corral/history';
import type { Checked, Plan, SourceNode, Target } from '@corral/history';
import { absolutePath, below, byteText, parentPath, systemPaths } from '@corral/protocol';
import { fullPath } from '../common/chroot.ts';
import type { TreeCall } from '../context/call.ts';
import { checkForCaller } from '../operations/plans.ts';
import { liveNodeBytes, memoryMax } from '../operations/session-tree.ts';
import { importedNodes, maskedData, readCopied, readSource, readSubtrees, topsOf } from './source.ts';

type Change<A> = Extract<SubtreeChange, { action: A }>;

export async function planChange(change: SubtreeChange, call: TreeCall): Promise<Plan> {
  if (change.action === 'import') return planCopy(await importedNodes(change.nodes, change, budget()), change, call);
  const tops = topsOf(change);
  if (change.action !== 'copy' && tops.includes('/'))
    throw new ProblemError('BadRequest', `cannot ${change.action} the root; select its children`);
  if (change.action === 'delete') return planDelete(tops, call);
  if (change.to === change.path || tops.some((top) => isWithin(change.to, top)))
    throw new ProblemError('BadRequest', `the destination ${change.to} is the source, or inside it`);
  if (change.action === 'move') return planMove(tops, change, call);
  const { nodes, skipped } = await readCopied(change, call);
  return { ...(await planCopy(nodes, change, call)), skipped };
}

export async function checkChange(plan: Plan, change: SubtreeChange, call: TreeCall): Promise<Checked> {
  await inTurns(plan.steps, ({ path }) => {
    if (isWithin(fullPath(call.tree.chroot, path), systemPaths.zookeeper))
      throw new ProblemError('Forbidden', `${path} belongs to the server; nothing was changed`, { path });
  });
  return checkForCaller(plan, change.action === 'delete' ? {} : change, call, call.tree);
}

/** Limits the memory of paths that come from a request: a short one can imply many long paths. */
function budget(): (path: string) => void {
  let bytes = 0;
  return (path) => {
    bytes += liveNodeBytes + path.length;
    if (bytes > memoryMax) throw new ProblemError('TooLarge', `the plan exceeds ${byteText(memoryMax)}; use the CLI`);
  };
}

async function planCopy(nodes: SourceNode[], change: Change<'import' | 'copy'>, call: TreeCall): Promise<Plan> {
  if (change.replaceAcls && (!change.acl || change.existing === 'skip'))
    throw new ProblemError(
      'BadRequest',
      '`replaceAcls` needs `acl`, and cannot be combined with skipping existing nodes',
    );
  const only = change.existing === 'skip' ? 'existence' : change.replaceAcls ? undefined : 'content';
  const options = { ...change, existing: { only }, onTarget: budget() } as const;
  const goal = sparingRoot(await goalOfCopy(call.tree.live(memoryMax), nodes, options));
  const live = await readLive(call.tree.live(memoryMax), goal);
  // The plan would reveal whether a guess equals the hidden data.
  await inTurns(live.keys(), (path) => {
    if (goal.targets.get(path)!.only !== 'existence' && call.isMasked(path)) throw maskedData(path);
  });
  const plan = await planOf(goal, live);
  const conflicts = change.existing === 'fail' ? plan.steps.filter(overwrites).map(({ path }) => path) : [];
  if (conflicts.length === 0) return plan;
  throw new ProblemError('NodeExists', `${listText(conflicts)} with other data; choose to keep or to overwrite it`);
}

/** Stops reading once the move cannot fit a request, in which a node takes over a quarter of what is counted for it. */
async function readMoved(change: Change<'move'>, call: TreeCall): ReturnType<typeof readSource> {
  const { requestBytesMax } = call.tree;
  if (4 * requestBytesMax >= memoryMax) return readSource(change, call);
  try {
    return await readSource(change, call, 4 * requestBytesMax);
  } catch (error) {
    if (!(error instanceof ProblemError) || error.problem.code !== 'TooLarge') throw error;
    // `corral console` assumes the default limit until it has asked.
    if (await call.tree.live(memoryMax).accepts(requestBytesMax + 1)) return readSource(change, call);
    const advice = 'A move is one transaction; copy and then delete instead';
    throw new ProblemError('TooLarge', `the subtree exceeds the server's jute.maxbuffer. ${advice}`);
  }
}

async function planMove(tops: readonly string[], change: Change<'move'>, call: TreeCall): Promise<Plan> {
  const { nodes, skipped, live: source } = await readMoved(change, call);
  if (skipped.length > 0) throw new ProblemError('Conflict', `${skipped[0].path} is ephemeral and cannot be moved`);
  const options = { ...change, existing: { expected: null }, onTarget: budget() };
  const goal = await goalOfCopy(call.tree.live(memoryMax), nodes, options);
  const live = await readVisible(call.tree.live(memoryMax), goal);
  const taken = tops.map((top) => absolutePath(change.to, below(change.path, top))).find((path) => live.has(path));
  if (taken !== undefined) throw new ProblemError('NodeExists', `${taken} exists, and a move replaces nothing`);
  return planOfMove(goal, live, source);
}

async function planDelete(tops: readonly string[], call: TreeCall): Promise<Plan> {
  // The parent's ACL decides whether its children may be deleted.
  const targets = new Map<string, Target>([[parentPath(tops[0]), { node: undefined, only: 'nothing' }]]);
  const live = new Map(await readVisible(call.tree.live(memoryMax), { at: 0, targets }));
  // A delete needs no read permission. But the plan must list every node that goes, so only a selected one may be
  // unreadable. If it has children, the server refuses its delete.
  const selected = new Set(tops);
  await inTurns(await readSubtrees(tops, call, memoryMax, readVisible), ([path, node]) => {
    if (node === unreadable && !selected.has(path)) throw call.tree.live(memoryMax).error('NoAuth', 'getData', path);
    live.set(path, node);
    targets.set(path, { node: undefined });
  });
  return planOf({ at: 0, mode: 'delete', targets }, live);
}
