// Runs the writer of subtrees for a command, with progress, warnings and exit codes.

import { HistoryError, applyPlan, collisionText, isRestore, listText } from '@corral/history';
import type { Checked, Outcome } from '@corral/history';
import type { Task } from '../connection/with-client.ts';
import type { Context } from '../lib/context.ts';
import { CodedError } from '../lib/exit-codes.ts';
import { progress, progressLines } from '../lib/progress.ts';
import { warn } from '../lib/user-input.ts';
import { counted, line } from '../lib/verb.ts';
import { createParents } from '../nodes/subtree.ts';
import { liveTree } from './live-tree.ts';

interface WriteOptions {
  /** How to resume after an interruption. */
  readonly resume?: string;
  /** Converts a path of the plan for messages. */
  readonly shown?: (path: string) => string;
}

export function throwAsConflict(error: unknown): never {
  throw error instanceof HistoryError ? new CodedError('BadVersion', error.message, { cause: error }) : error;
}

/** Returns only if the live tree matches the goal, apart from later changes by other clients. */
export async function writePlan(
  task: Task,
  checked: Checked,
  context: Context,
  options: WriteOptions = {},
): Promise<Outcome> {
  const { resume = 'repeat the command', shown = (path: string): string => path } = options;
  // Only a chroot can be missing.
  if (checked.plan.steps.some(({ op, path }) => op === 'create' && path === '/'))
    await task.withoutChroot!(({ client, call }) => createParents(client, task.client.fullPath('/'), call));
  const outcome = await withProgress(task, checked, context, resume).catch(throwAsConflict);
  for (const { path, below } of outcome.reused)
    warn(
      context,
      `${shown(path)} was created again, and may have issued sequence numbers below ${below} a second time`,
    );
  const changes = outcome.changed.map(({ op, path }) => `${op} ${shown(path)}`);
  if (changes.length > 0) warn(context, `other clients have made changes meanwhile: ${listText(changes)}`);
  if (outcome.collisions.length > 0) throw new CodedError('NodeExists', collisionText(outcome.collisions.map(shown)));
  return outcome;
}

async function withProgress(task: Task, schedule: Checked, context: Context, resume: string): Promise<Outcome> {
  const [{ stderr }, { plan }] = [context, schedule];
  const tree = { ...liveTree(task), interrupted: () => context.interrupted() };
  let [done, total] = [0, 0];
  let bar = progress(context, 'transactions');
  const state = (): string => `${done} of ${counted(total, 'transaction')}`;
  const report = progressLines(context, state);
  const announces = isRestore(plan.goal) || schedule.closed.size > 0;
  const onProgress = (count: number, planned: number): void => {
    if (total === 0 && planned > 1 && announces) stderr.write(line(`to resume after an interruption, ${resume}`));
    if (planned !== total) bar = progress(context, 'transactions', planned);
    [done, total] = [count, planned];
    bar.count(done);
    report();
  };
  try {
    return await applyPlan(tree, plan, { schedule, onProgress }).finally(() => bar.end());
  } catch (error) {
    if (total > 1 || done > 0) stderr.write(line(`corral: stopped after ${state()}; to resume, ${resume}`));
    throw error;
  }
}
