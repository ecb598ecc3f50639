// The one check of a plan, before its confirmation: it throws what the server would refuse, and returns the cost and
// the warnings.

import { parentPath } from '@corral/protocol';
import type { CounterOptions } from './advances.ts';
import { costOf } from './batches.ts';
import type { Cost } from './batches.ts';
import { isRestore } from './goal.ts';
import type { LiveTree } from './live-tree.ts';
import type { Plan } from './plan.ts';
import { addedBytes, exceeds, quotasOf } from './quotas.ts';
import { aclPathOf, emptyNode, opNameOf, readsGuards, tryOut } from './requests.ts';
import type { Operation, Refusal } from './requests.ts';
import { scheduleOf } from './schedule.ts';
import type { Schedule } from './schedule.ts';
import { Trials, metered } from './trials.ts';
import { warningOf } from './warnings.ts';

export interface Checked extends Schedule {
  readonly cost: Cost;
  /** The most operations that the check itself has added to the server's log. */
  readonly trials: number;
}

function refuse(tree: LiveTree, refusal: Refusal | undefined): void {
  if (refusal !== undefined) throw tree.error(refusal.code, opNameOf(refusal.operation), refusal.operation.path);
}

export async function checkPlan(target: LiveTree, plan: Plan, options: CounterOptions = {}): Promise<Checked> {
  const tree = metered(target);
  const { steps, live, goal } = plan;
  const { quotas, unknown } = await quotasOf(tree, plan);
  const tops = quotas.map(({ top }) => top);
  const trials = new Trials(tree, tops);
  const schedule = await scheduleOf(tree, plan, { ...options, trials });
  const isExcused = ({ code, operation }: Refusal): boolean =>
    code === 'QuotaExceeded'
      ? // The deletes of a restore may make room for its creates.
        isRestore(goal) || operation.op !== 'create'
      : code === 'NoAuth' && operation.op !== 'setAcl' && schedule.held.has(aclPathOf(operation));
  refuse(tree, await trials.refusal(schedule.operations, live, isExcused));
  let { packing, warnings } = schedule;
  if (goal.mode === 'copy' && steps.length > 0) {
    const exceeded = new Set<string>();
    for (const quota of quotas) if (await exceeds(tree, plan, quota)) exceeded.add(quota.top);
    warnings = warnings.concat(warningOf('quota', [...exceeded]), warningOf('quotaUnknown', unknown));
    // Servers count only committed writes.
    if (exceeded.size > 0 || (quotas.length > 0 && steps.some((step) => addedBytes(step) < 0)))
      packing = { ...packing, operationsMax: 1 };
  }
  return { ...schedule, packing, warnings, cost: await costOf(schedule.operations, packing), trials: tree.count() };
}

/**
 * The plan as it would run with all permissions. It sends nothing, and cannot be applied.
 * @param isOneStep whether the leader reads guards. If that is unknown, the cost is the highest possible.
 */
export async function previewPlan(
  tree: LiveTree,
  plan: Plan,
  options: CounterOptions,
  isOneStep?: boolean,
): Promise<Checked> {
  const permissive: LiveTree = {
    ...tree,
    send: () => Promise.resolve('NoNode'),
    accepts: () => Promise.resolve(true),
    identities: () => Promise.resolve([{ scheme: 'super', id: '' }]),
  };
  const largeCounters = options.largeCounters ?? (isOneStep === undefined ? 'advance' : undefined);
  const schedule = await scheduleOf(permissive, plan, { ...options, largeCounters, isOneStep });
  const known = schedule.warnings.filter(({ reason }) => reason !== 'closed' || isOneStep !== undefined);
  const cost = await costOf(schedule.operations, schedule.packing);
  return { ...schedule, cost, trials: 0, warnings: [{ reason: 'unchecked', paths: [] }, ...known] };
}

/** Like `checkPlan`, but a client that may take no step of the plan gets the preview. */
export async function checkDryRun(target: LiveTree, plan: Plan, options: CounterOptions): Promise<Checked> {
  const tree = metered(target);
  const checked = await checkPlan(tree, plan, options).catch(async (error: unknown) => {
    if ((error as { code?: unknown }).code !== 'NoAuth' || !(await isReader(tree, plan))) throw error;
    return previewPlan(tree, plan, options, await readsGuards(tree));
  });
  return { ...checked, trials: tree.count() };
}

async function isReader(tree: LiveTree, plan: Plan): Promise<boolean> {
  const direct = plan.steps.filter((step) => step.path === '/' || plan.live.has(aclPathOf(step)));
  const operations = direct.map(({ op, path, after = emptyNode }) => ({ op, path, node: after }));
  for (const sample of await new Trials(tree).samples(operations, plan.live))
    if ((await tryOut(tree, [sample]))?.code !== 'NoAuth') return false;
  return true;
}

/** The same check for deletes that are sent one by one. */
export async function checkDeletes(
  target: LiveTree,
  paths: readonly string[],
): Promise<Pick<Checked, 'cost' | 'trials'>> {
  const tree = metered(target);
  const parents = [...new Set(paths.map(parentPath))];
  const acls = new Map((await tree.stat(parents)).map((stat, at) => [parents[at], stat]));
  const deletes = paths.map((path): Operation => ({ op: 'delete', path, node: emptyNode }));
  refuse(tree, await new Trials(tree).refusal(deletes, acls));
  return { cost: { transactions: paths.length, operations: paths.length }, trials: tree.count() };
}
