// Shows and applies plans of the subtree writer, for a restore, import, copy, move or delete.

import { ProblemError } from '@corral/api';
import {
  HistoryError,
  Interrupted,
  applyPlan,
  checkPlan,
  collisionText,
  conflictCodes,
  previewPlan,
  totalsOf,
  warningText,
} from '@corral/history';
import type { Checked, CounterOptions, Outcome, Plan } from '@corral/history';
import { counted } from '@corral/protocol';
import type { TreeCall } from '../context/call.ts';
import type { TreeAccess } from '../context/tree-access.ts';
import { valueJson } from './revisions.ts';
import { memoryMax } from './session-tree.ts';

const listedMax = 200;
/** Limit on the node data shown in a plan: once for all `before` values, and once for all `after` values. */
const listedBytes = 256 << 10;

export const refusal = (path: string, what: string): ProblemError =>
  new ProblemError('NoAuth', `the plan must ${what} ${path}, which this caller may not; nothing was changed`, { path });

/** A server logs even a trial, so a caller that may not write gets the plan unchecked. */
export async function checkForCaller(
  plan: Plan,
  { largeCounters }: CounterOptions,
  { caller }: TreeCall,
  tree: Pick<TreeAccess, 'live'>,
): Promise<Checked> {
  try {
    return await (caller.can().write ? checkPlan : previewPlan)(tree.live(memoryMax), plan, { largeCounters });
  } catch (error) {
    if (!(error instanceof ProblemError)) throw error;
    const { code, detail, path, option } = error.problem;
    const extras = { ...(path !== undefined && { path }), ...(option && { option }) };
    throw new ProblemError(code, `${detail}; nothing was changed`, extras);
  }
}

/** The part of a plan's list that one response holds. */
export const pageOf = <T>(all: readonly T[], offset = 0): T[] => all.slice(offset, offset + listedMax);

export function stepsJson({ plan, cost, trials, warnings }: Checked, call: TreeCall, offset: number | undefined) {
  const listed = pageOf(plan.steps, offset);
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
    ...cost,
    // The request that applies the plan checks it again.
    trials: 2 * trials,
    warnings: warnings.map((warning) => ({
      reason: warning.reason,
      message: warningText(warning),
      paths: pageOf(warning.paths, offset),
      pathsTotal: warning.paths.length,
    })),
    skipped: pageOf(plan.skipped, offset),
    skippedTotal: plan.skipped.length,
  };
}

/** Continues if the caller disconnects, so that a closed browser tab leaves no half-written subtree. */
export async function applyForCaller(
  action: string,
  schedule: Checked,
  tree: Pick<TreeAccess, 'live'>,
): Promise<Outcome> {
  let done = 0;
  const resume =
    action === 'move'
      ? 'if the source is gone, finish with corral mv -r FROM TO'
      : 'a new plan has the remaining steps';
  const stopped = (detail: string): string =>
    `the ${action} stopped after ${counted(done, 'transaction')}: ${detail}; ${resume}`;
  const onProgress = (count: number): void => void (done = count);
  // The final comparison reads both the written nodes and those that were there.
  const applying = applyPlan(tree.live(4 * memoryMax), schedule.plan, { schedule, onProgress });
  const outcome = await applying.catch((error: unknown) => {
    if (error instanceof Interrupted) throw new ProblemError('Unavailable', stopped(error.message));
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
