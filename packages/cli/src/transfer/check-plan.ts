// Runs the writer's check for a command, and prints its warnings and the cost of the plan.

import { checkDeletes, checkDryRun, checkPlan as check, warningText } from '@corral/history';
import type { Checked, CounterOptions, Plan } from '@corral/history';
import type { Task } from '../connection/with-client.ts';
import type { Context } from '../lib/context.ts';
import { warn } from '../lib/user-input.ts';
import { counted, line } from '../lib/verb.ts';
import { throwUnchanged } from '../nodes/write.ts';
import { liveTree } from './live-tree.ts';

export interface PlanFlags extends CounterOptions {
  readonly dryRun?: boolean;
}

/** Throws the error that a write would get. A dry run without any write permission gets a warning instead. */
export const checkPlan = (task: Task, plan: Plan, flags: PlanFlags): Promise<Checked> =>
  (flags.dryRun === true ? checkDryRun : check)(liveTree(task), plan, flags).catch(throwUnchanged);

/** A few checks cost the server nothing that an operator would notice. */
const notableTrials = 100;

export const costText = ({ cost, trials }: Pick<Checked, 'cost' | 'trials'>): string =>
  `${counted(cost.transactions, 'transaction')} with ${counted(cost.operations, 'operation')}` +
  (trials < notableTrials ? '' : `, after up to ${counted(trials, 'check')} that change nothing`);

export const announce = (checked: Pick<Checked, 'cost' | 'trials'>, context: Context): void =>
  void context.stderr.write(line(`plan: ${costText(checked)}`));

/** The warnings that a command has printed. `sync --watch` would repeat them in every pass. */
const printed = new WeakMap<Context, Set<string>>();

export function showWarnings({ warnings }: Checked, context: Context, shown = (path: string): string => path): void {
  const texts = printed.get(context) ?? new Set();
  printed.set(context, texts);
  for (const { reason, paths } of warnings) {
    const text = warningText({ reason, paths: paths.map(shown) });
    if (!texts.has(text)) warn(context, text);
    texts.add(text);
  }
}

export async function announcePlan(task: Task, plan: Plan, context: Context, flags: PlanFlags): Promise<Checked> {
  const checked = await checkPlan(task, plan, flags);
  showWarnings(checked, context);
  if (checked.cost.operations + checked.trials > 0) announce(checked, context);
  return checked;
}

/** `checks` is the number of version checks that the command sends itself. */
export async function announceDeletes(
  task: Task,
  paths: readonly string[],
  context: Context,
  checks: number,
): Promise<void> {
  const { cost, trials } = await checkDeletes(liveTree(task), paths).catch(throwUnchanged);
  announce({ cost, trials: trials + checks }, context);
}
