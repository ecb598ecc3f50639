// Shows and applies plans of the subtree writer, for a restore, import, copy, move or delete.

import { ProblemError } from '@corral/api';
import { counted } from '@corral/protocol';
import { HistoryError } from '../../../history/archive.ts';
import { applyPlan, collisionText, conflictCodes } from '../../../history/writer/apply.ts';
import type { Outcome } from '../../../history/writer/apply.ts';
import { transactionsOf } from '../../../history/writer/batches.ts';
import { totalsOf } from '../../../history/writer/plan.ts';
import type { Plan } from '../../../history/writer/plan.ts';
import type { TreeCall } from '../context/call.ts';
import type { TreeAccess } from '../context/tree-access.ts';
import { valueJson } from './revisions.ts';
import { memoryMax } from './session-tree.ts';

export const listedMax = 200;
/** Limit on the node data shown in a plan: once for all `before` values, and once for all `after` values. */
const listedBytes = 256 << 10;

export const refusal = (path: string, what: string): ProblemError =>
  new ProblemError('NoAuth', `the plan must ${what} ${path}, which this caller may not; nothing was changed`, { path });

export async function stepsJson(plan: Plan, call: TreeCall) {
  const listed = plan.steps.slice(0, listedMax);
  const bytesMax = Math.floor(listedBytes / listed.length);
  return {
    id: plan.id,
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
  };
}

/** Continues if the caller disconnects, so that a closed browser tab leaves no half-written subtree. */
export async function applyForCaller(action: string, plan: Plan, tree: Pick<TreeAccess, 'live'>): Promise<Outcome> {
  let done = 0;
  const stopped = (detail: string): string =>
    `the ${action} stopped after ${counted(done, 'transaction')}: ${detail}; a new plan has the remaining steps`;
  // The final comparison reads both the written nodes and those that were there.
  const applying = applyPlan(tree.live(4 * memoryMax), plan, { onProgress: (count) => void (done = count) });
  const outcome = await applying.catch((error: unknown) => {
    if (error instanceof HistoryError) throw new ProblemError('Conflict', stopped(error.message));
    if (!(error instanceof ProblemError)) throw error;
    const { code, detail, path } = error.problem;
    throw new ProblemError(
      conflictCodes.has(code) ? 'Conflict' : code,
      stopped(detail),
      path === undefined ? {} : { path },
    );
  });
  if (outcome.collisions.length > 0) throw new ProblemError('Conflict', collisionText(outcome.collisions));
  return outcome;
}
