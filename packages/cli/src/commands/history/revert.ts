// Shows the plan of an undo or restore, and applies it after confirmation.

import {
  HistoryError,
  OtherReadersError,
  counterDoubt,
  findLostEphemerals,
  planOf,
  readLive,
  totalsOf,
} from '@corral/history';
import type {
  Checked,
  CounterOptions,
  CounterSearch,
  Goal,
  LiveNodes,
  LostEphemerals,
  Moment,
  Plan,
  Skipped,
} from '@corral/history';
import { limitHeapGrowth } from '@corral/member';
import { formatZxid } from '@corral/protocol';
import { withClient } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { warn } from '../../lib/user-input.ts';
import { colorsFor, confirmed, counted, line, lines } from '../../lib/verb.ts';
import { checkNodeCount } from '../../nodes/capacity.ts';
import { checkPlan, costText, showWarnings } from '../../transfer/check-plan.ts';
import { liveTree } from '../../transfer/live-tree.ts';
import { writePlan } from '../../transfer/write-plan.ts';
import { affectedClients, affectedText } from './affected-clients.ts';
import { shortList, stepLines, totalsText } from './plan-text.ts';
import { checkSameEnsemble } from './same-ensemble.ts';
import { loginReminder } from '../../connection/advice.ts';
import { Chroot, suggested, withHistory } from './source.ts';
import type { History, Invocation, SourceFlags } from './source.ts';
import { changeJson } from './values.ts';

export interface RevertFlags extends SourceFlags, CounterOptions {
  readonly at?: Moment;
  readonly unchangedSince?: number;
  readonly allowGaps?: boolean;
  readonly dryRun?: boolean;
  readonly allowOtherReaders?: boolean;
}

type Reverting = Invocation<RevertFlags>;

export interface Revert {
  readonly goal: Goal;
  /** The top of the nodes that change, as a full path. */
  readonly path: string;
  /** The lines before and after the steps of the plan, and the same as JSON fields. */
  readonly title: readonly string[];
  readonly notes?: (isEmpty: boolean) => readonly string[];
  readonly json?: object;
  /** The last line after a success. */
  readonly result?: string;
  readonly isUndo?: boolean;
  readonly counters?: CounterSearch;
  /** Saves the replay that would find them. */
  readonly lostEphemerals?: () => Promise<LostEphemerals>;
  /** Adapts the goal to the live tree. */
  readonly against?: (live: LiveNodes) => Goal;
  /** Runs once the plan is shown. Throws if the user must decide more. */
  readonly settle?: (() => Promise<void>) | undefined;
  /** Replaces the usual confirmation. */
  readonly confirm?: ((question: string) => Promise<boolean>) | undefined;
  /** The command that continues after an interruption, if it differs from the given one. */
  readonly command?: string;
  /** Throws if the written result is incomplete in a way that only the history shows. Takes the zxid of the plan. */
  readonly verify?: (plannedAt: number) => Promise<void>;
}

const skipTexts: Readonly<Record<Skipped['reason'], string>> = {
  ephemeral: 'cannot come back: it is ephemeral, so only its client can create it',
  inUse: 'stays: it is, or holds, an ephemeral node of a live session',
};

export function revert(invocation: Reverting, find: (history: History) => Promise<Revert>): Promise<void> {
  invocation.context.ignoreClosedStdout?.();
  limitHeapGrowth();
  return withHistory(invocation, async (history) => {
    const found = await find(history);
    history.hideProgress();
    checkNodeCount('tree', found.goal.targets.size);
    const work = (task: Task): Promise<void> => planAndApply(invocation, task, found, history);
    // The log has full paths.
    await withClient(invocation.globals, 'one command', (task) =>
      task.client.fullPath('/') === '/' ? work(task) : task.withoutChroot!(work),
    );
  });
}

async function planAndApply(invocation: Reverting, task: Task, found: Revert, history: History): Promise<void> {
  const { flags, globals, context } = invocation;
  const checked = await checkPlan(task, await checkedPlan(invocation, task, found, history), flags);
  const { plan } = checked;
  const followsDelete = totalsOf(plan).create > 0 || plan.skipped.some(({ reason }) => reason === 'ephemeral');
  const deleted = { path: found.path, after: found.goal.at };
  const { lostEphemerals = () => findLostEphemerals(history.archive, deleted.path, deleted.after) } = found;
  const clients = followsDelete
    ? await affectedClients(invocation, history, deleted, await lostEphemerals())
    : undefined;
  history.hideProgress();
  await show(invocation, { ...found, json: { ...found.json, clients } }, checked);
  showWarnings(checked, context, (path) => new Chroot(globals).shown(path));
  if (plan.steps.length === 0 && found.isUndo === true) {
    const why = plan.skipped.length > 0 ? 'changed only ephemeral nodes' : 'is already undone, or changed no value';
    throw new HistoryError('conflict', `nothing to undo: the transaction ${why}`);
  }
  await found.settle?.();
  const question = `Apply ${counted(plan.steps.length, 'change')}`;
  if (
    flags.dryRun !== true &&
    plan.steps.length > 0 &&
    !(await (found.confirm?.(question) ?? confirmed(context, globals, question)))
  )
    throw new UsageError('not confirmed, so nothing was changed');
  try {
    if (flags.dryRun !== true) await apply(invocation, task, found, checked);
  } finally {
    if (clients !== undefined) context.stderr.write(affectedText(invocation, clients));
  }
  if (flags.dryRun !== true && found.result !== undefined) context.stderr.write(line(found.result));
}

async function checkedPlan(invocation: Reverting, task: Task, found: Revert, history: History): Promise<Plan> {
  const [{ flags, globals, context }, { goal, counters }] = [invocation, found];
  const live = await readLive(liveTree(task), goal);
  const last = Number(task.client.lastZxid);
  if (flags.unchangedSince !== undefined && flags.unchangedSince > last)
    throw new UsageError(
      `--unchanged-since ${formatZxid(flags.unchangedSince)} is after the server's last zxid, ${formatZxid(last)}, so it would protect nothing`,
    );
  await checkSameEnsemble(task, history.archive, goal, live);
  history.hideProgress();
  const wanted = { ...(found.against?.(live) ?? goal), allowsOtherReaders: flags.allowOtherReaders };
  const plan = await planOf(wanted, live, flags.unchangedSince).catch((error: unknown) => {
    if (error instanceof OtherReadersError)
      error.message += '\n--allow-other-readers writes the earlier values under the present ACLs';
    if (error instanceof HistoryError && found.isUndo === true) {
      const command = suggested(
        invocation,
        'restore',
        new Chroot(globals).shown(found.path),
        '--at',
        formatZxid(goal.at),
      );
      error.message += `\nundo the later changes first, or return the whole subtree to its earlier state: ${command}`;
      for (const reminder of loginReminder(invocation.globals.target)) error.message += `\n${reminder}`;
    }
    throw error;
  });
  const doubt = counters && (await counterDoubt(counters, plan));
  if (doubt === undefined) return plan;
  if (doubt.isSerious && flags.allowGaps !== true)
    throw new HistoryError('gap', `${doubt.text}; --allow-gaps restores the last known counter`);
  warn(context, doubt.text);
  return plan;
}

async function apply(
  { flags, globals, context }: Reverting,
  task: Task,
  found: Revert,
  checked: Checked,
): Promise<void> {
  const { plan } = checked;
  const chroot = new Chroot(globals);
  const plannedAt = Number(task.client.lastZxid);
  const seen =
    flags.unchangedSince ?? [...plan.live.values()].reduce((newest, { mzxid }) => Math.max(newest, mzxid), 0);
  const pinned = ` with --at ${formatZxid(found.goal.at)} --unchanged-since ${formatZxid(seen)}`;
  const run = loginReminder(globals.target).length > 0 ? 'add your login and run' : 'run';
  const resume =
    found.command === undefined
      ? `repeat the command${flags.at === undefined ? '' : pinned}`
      : `${run} ${found.command}`;
  if (plan.steps.length + plan.collisions.length > 0)
    await writePlan(task, checked, context, { resume, shown: (path) => chroot.shown(path) });
  await found.verify?.(plannedAt);
  if (plan.steps.length > 0) context.stderr.write(`${counted(plan.steps.length, 'change')} applied\n`);
}

async function show({ flags, globals, context }: Reverting, found: Revert, checked: Checked): Promise<void> {
  const { plan } = checked;
  const chroot = new Chroot(globals);
  const [totals, { operations, transactions }] = [totalsOf(plan), checked.cost];
  const skipped = plan.skipped.map(({ path, reason }) => ({ path: chroot.shown(path), reason }));
  const collisions = plan.collisions.map((path) => chroot.shown(path));
  const notes = found.notes?.(plan.steps.length === 0) ?? [];
  if (globals.output !== 'text') {
    const rows = plan.steps.map((step) => changeJson(step, chroot.shown(step.path)));
    const value = {
      at: formatZxid(found.goal.at),
      steps: rows,
      totals,
      operations,
      transactions,
      trials: checked.trials,
      skipped,
      collisions,
      ...found.json,
    };
    if (globals.output === 'ndjson') context.stderr.write(lines(notes));
    return report(context, globals.output, { value, rows, text: () => '' });
  }
  const colors = colorsFor(context.stdout, context, globals.color);
  const listsAll = flags.dryRun === true;
  const list = (rows: readonly string[]): void => void context.stdout.write(lines(shortList(rows, listsAll)));
  context.stdout.write(lines(found.title));
  for (const row of stepLines(plan, chroot, colors, listsAll)) context.stdout.write(line(row));
  list(skipped.map(({ path, reason }) => colors.yellow(`  ${path} ${skipTexts[reason]}`)));
  list(collisions.map((path) => colors.red(`  ${path} cannot come back: a newer node has its sequence number`)));
  context.stdout.write(lines(notes.map((note) => colors.yellow(note))));
  const summary = `${totalsText(totals)}, in ${costText(checked)}.`;
  context.stdout.write(
    line(transactions === 0 ? 'Nothing to change.' : `${summary} Zxids, timestamps and versions do not come back.`),
  );
}
