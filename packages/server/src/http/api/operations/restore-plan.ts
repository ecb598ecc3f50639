// Plans a restore against the live tree. The caller must be able to read every node involved, then and now.

import { ProblemError } from '@corral/api';
import type { RestorePlan, RouteOutput, RouteRequest } from '@corral/api';
import { counted, formatZxid } from '@corral/protocol';
import { HistoryError } from '../../../history/archive.ts';
import type { Archive } from '../../../history/archive.ts';
import { counterDoubt } from '../../../history/counters.ts';
import { restoreGoal } from '../../../history/goals.ts';
import type { Recovery } from '../../../history/recovery/recovery.ts';
import { zxidAt } from '../../../history/replay.ts';
import { applyPlan, collisionText, conflictCodes } from '../../../history/writer/apply.ts';
import { transactionsOf } from '../../../history/writer/batches.ts';
import type { Goal } from '../../../history/writer/goal.ts';
import { readLive } from '../../../history/writer/live-tree.ts';
import { planOf, totalsOf } from '../../../history/writer/plan.ts';
import type { Plan } from '../../../history/writer/plan.ts';
import type { TreeCall } from '../context/call.ts';
import { recoveryFor, recoveryJson } from './recovery.ts';
import { momentIn } from './replays.ts';
import { valueJson } from './revisions.ts';
import { memoryMax } from './session-tree.ts';

const listedMax = 200;
/** Limit on the node data shown in a restore plan: once for all `before` values, and once for all `after` values. */
const listedBytes = 256 << 10;

export const restoreRefusal = (path: string, what: string): ProblemError =>
  new ProblemError('NoAuth', `the restore must ${what} ${path}, which this caller may not; nothing was changed`, {
    path,
  });

type Query = RouteRequest<'GET /history/restore'>['query'];
type Restore = Plan & { readonly recovery?: Recovery };

export async function planRestore(archive: Archive, query: Query, call: TreeCall): Promise<Restore> {
  const { path: top, at, recursive, allowGaps, deletion, since, include, exclude, overwrite } = query;
  if (at === undefined) {
    const recovery = await recoveryFor({ ...archive, memoryMax }, query, call);
    return { ...(await planGoal(archive, recovery, call, recovery.against)), recovery };
  }
  if ((deletion ?? since ?? include ?? exclude ?? overwrite) !== undefined)
    throw new ProblemError('BadRequest', '`at` cannot be combined with deletion, since, include, exclude or overwrite');
  const access = call.past.policy();
  const goal = await restoreGoal(
    { ...archive, memoryMax },
    {
      path: top,
      at: await zxidAt(archive, momentIn(archive, at)),
      extent: recursive ? 'subtree' : 'node',
      check(path, past) {
        if (!access.mayRead(path, past)) throw restoreRefusal(path, 'read');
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
  const plan = await planOf(against?.(live) ?? goal, live);
  await call.past.checkPlan(plan, archive);
  return plan;
}

/** Continues if the caller disconnects, so that a closed browser tab leaves no half-restored subtree. */
export async function applyRestore(
  plan: Restore,
  { allowGaps }: Query,
  call: TreeCall,
): Promise<RouteOutput<'POST /history/restore'>> {
  const plannedAt = call.tree.lastZxid();
  let done = 0;
  const stopped = (detail: string): string =>
    `the restore stopped after ${counted(done, 'transaction')}: ${detail}; a new plan has the remaining steps`;
  // The final comparison reads both the restored nodes and those that were there.
  const applying = applyPlan(call.past.live(4 * memoryMax), plan, { onProgress: (count) => void (done = count) });
  const { transactions, collisions, reused, changed } = await applying.catch((error: unknown) => {
    if (error instanceof HistoryError) throw new ProblemError('Conflict', stopped(error.message));
    if (!(error instanceof ProblemError)) throw error;
    const { code, detail, path } = error.problem;
    throw new ProblemError(
      conflictCodes.has(code) ? 'Conflict' : code,
      stopped(detail),
      path === undefined ? {} : { path },
    );
  });
  if (collisions.length > 0) throw new ProblemError('Conflict', collisionText(collisions));
  if (plan.recovery !== undefined) {
    const newer = await call.past.archive();
    await plan.recovery.verify(newer);
    // A copy of a data directory may end in the middle of the delete.
    if (!plan.recovery.reachedTop && newer.lastZxid < plannedAt && allowGaps !== true)
      throw new ProblemError(
        'Conflict',
        `the known nodes are back, but the delete may have continued after ${formatZxid(newer.lastZxid)}, where this history ends`,
      );
  }
  return {
    steps: plan.steps.length,
    transactions,
    reused: reused.slice(0, listedMax),
    changedMeanwhile: changed.length,
  };
}

export async function planJson(plan: Restore, call: TreeCall): Promise<RestorePlan> {
  const listed = plan.steps.slice(0, listedMax);
  const bytesMax = Math.floor(listedBytes / listed.length);
  const collisions = plan.collisions.concat(plan.recovery?.doubles ?? []);
  return {
    id: plan.id,
    at: formatZxid(plan.goal.at),
    steps: listed.map(({ op, path, before, after }) => ({
      op,
      path,
      before: valueJson(before, call.isMasked(path), bytesMax),
      after: valueJson(after, call.isMasked(path), bytesMax),
    })),
    totals: totalsOf(plan),
    transactions: await transactionsOf(plan, call.tree.requestBytesMax),
    skipped: plan.skipped.slice(0, listedMax),
    skippedTotal: plan.skipped.length,
    collisions: collisions.slice(0, listedMax),
    collisionsTotal: collisions.length,
    ...(plan.recovery && { recovery: await recoveryJson(plan.recovery, call) }),
  };
}
