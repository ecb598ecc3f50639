// Plans a restore against the live tree. The caller must be able to read every node involved, then and now.

import { ProblemError } from '@corral/api';
import type { RestorePlan, RouteOutput, RouteRequest } from '@corral/api';
import { aclBytes } from '@corral/core/storage';
import {
  counterDoubt,
  inTurns,
  listText,
  outlineOf,
  planOf,
  readLive,
  restoreGoal,
  subtreeScope,
  zxidAt,
} from '@corral/history';
import type { Archive, Goal, LiveNodes, Plan, Recovery } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { TreeCall } from '../context/call.ts';
import { applyForCaller, checkForCaller, pageOf, refusal, stepsJson } from './plans.ts';
import { recoveryFor, recoveryJson, refuseDoubts } from './recovery.ts';
import { momentIn } from './replays.ts';
import { memoryMax } from './session-tree.ts';

type Query = RouteRequest<'GET /history/restore'>['query'];
type Restore = Plan & { readonly recovery?: Recovery };

/** The heap that a plan takes for each node. */
const plannedNodeBytes = 1200;

export async function planRestore(archive: Archive, query: Query, call: TreeCall): Promise<Restore> {
  const { path: top, at, recursive, allowGaps, deletion, since, include, exclude, overwrite } = query;
  if (at === undefined) {
    const recovery = await recoveryFor({ ...archive, memoryMax }, query, call);
    return { ...(await planGoal(archive, recovery, call, recovery.against)), recovery };
  }
  if (
    (deletion ?? query.noDefault ?? since ?? include ?? exclude ?? overwrite ?? query.prefer ?? query.keepRecreated) !==
    undefined
  )
    throw new ProblemError(
      'BadRequest',
      '`at` cannot be combined with deletion, noDefault, since, include, exclude, overwrite, prefer or keepRecreated',
    );
  const access = await call.past.policy(top, undefined, subtreeScope(top, recursive ? Infinity : 0));
  const goal = await restoreGoal(
    { ...archive, memoryMax },
    {
      path: top,
      at: await zxidAt(archive, momentIn(archive, at)),
      extent: recursive ? 'subtree' : 'node',
      check(path, past) {
        if (!access.mayRead(path, past)) throw refusal(path, 'read');
      },
    },
  );
  const plan = await planGoal(archive, goal, call);
  const doubt = allowGaps === true ? undefined : await counterDoubt(goal.counters, plan);
  if (doubt !== undefined)
    throw new ProblemError('Conflict', `${doubt.text}; allowGaps restores the last known counter`);
  return plan;
}

async function planGoal(archive: Archive, goal: Goal, call: TreeCall, against?: Recovery['against']): Promise<Plan> {
  const live = await readLive(call.past.live(memoryMax), goal);
  await chargePlan(archive, goal, live);
  const plan = await planOf(against?.(live) ?? goal, live);
  await call.past.checkEnsemble?.(plan, archive);
  return plan;
}

/** The ACL of a missing node counts again, because the live tree will get a copy. */
async function chargePlan(archive: Archive, { targets }: Goal, live: LiveNodes): Promise<void> {
  const acls = new Set<readonly Acl[]>();
  let bytes = plannedNodeBytes * Math.max(targets.size, live.size);
  await inTurns(targets, ([path, { node }]) => {
    if (node === undefined || live.has(path) || acls.has(node.acl)) return;
    acls.add(node.acl);
    bytes += aclBytes(node.acl);
  });
  archive.onMemory?.(bytes, 'plan');
}

export async function applyRestore(
  plan: Restore,
  { allowGaps, largeCounters, prefer, keepRecreated }: Query,
  call: TreeCall,
): Promise<RouteOutput<'POST /history/restore'>> {
  if (plan.recovery !== undefined) refuseDoubts(plan.recovery, prefer);
  const plannedAt = call.tree.lastZxid();
  const checked = await checkForCaller(plan, { largeCounters }, call, call.past);
  const { transactions, reused, changed } = await applyForCaller('restore', checked, call.past);
  if (plan.recovery !== undefined) {
    const newer = await call.past.archive();
    const kept = await plan.recovery.verify(newer);
    if (kept.length > 0 && keepRecreated !== true)
      throw new ProblemError(
        'Conflict',
        `the chosen nodes are back, but these were recreated with other data or another ACL: ${listText(kept)}; set \`overwrite\` or \`keepRecreated\``,
      );
    // A copy of a data directory may end in the middle of the delete.
    if (!plan.recovery.reachedTop && newer.lastZxid < plannedAt && allowGaps !== true)
      throw new ProblemError(
        'Conflict',
        `the known nodes are back, but the delete may have continued after ${formatZxid(newer.lastZxid)}, where this history ends`,
      );
  }
  return {
    steps: checked.plan.steps.length,
    transactions,
    reused: [...reused],
    changedMeanwhile: changed.length,
    ...(plan.recovery && { missing: plan.recovery.missing, consumed: plan.recovery.consumed }),
  };
}

export async function planJson(plan: Restore, query: Query, call: TreeCall, offset?: number): Promise<RestorePlan> {
  const { collisions } = plan;
  const checked = await checkForCaller(plan, query, call, call.past);
  const outline = outlineOf(checked.plan);
  return {
    ...stepsJson(checked, call, offset),
    outline: pageOf(outline, offset),
    outlineTotal: outline.length,
    at: formatZxid(plan.goal.at),
    collisions: pageOf(collisions, offset),
    collisionsTotal: collisions.length,
    ...(plan.recovery && { recovery: await recoveryJson(plan.recovery, call, offset) }),
  };
}
