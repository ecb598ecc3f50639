// Options, source checks and output shared by cp and mv.

import { readVisible } from '@corral/history';
import type { Goal, LiveNodes } from '@corral/history';
import { limitHeapGrowth } from '@corral/member';
import { parentPath } from '@corral/protocol';
import type { GlobalOptions, Task } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { printJson } from '../../lib/output.ts';
import { line } from '../../lib/verb.ts';
import { writable } from '../../nodes/masked-acl.ts';
import { readNodes } from '../../nodes/read-nodes.ts';
import { isWithin } from '../../nodes/subtree.ts';
import type { Copied } from '../../nodes/subtree.ts';
import { refusal } from '../../nodes/write.ts';
import { overwritten } from '../../transfer/acl-options.ts';
import type { AclFlags } from '../../transfer/acl-options.ts';
import type { PlanFlags } from '../../transfer/check-plan.ts';
import { copyGoal, refuseEphemerals } from '../../transfer/copy.ts';
import { liveTree } from '../../transfer/live-tree.ts';

export interface CopyFlags extends PlanFlags, AclFlags {
  readonly recursive?: boolean;
  readonly parents?: boolean;
  readonly overwrite?: boolean;
  readonly counters: boolean;
}

export async function printResult(
  context: Context,
  { output }: GlobalOptions,
  value: object,
  text: string,
): Promise<void> {
  if (output === 'text') context.stderr.write(text);
  else await printJson(context, output, value);
}

function checkDestination(to: string, { overwrite, parents }: CopyFlags, exists: (path: string) => boolean): void {
  if (overwrite !== true && exists(to)) throw refusal({ op: 'create', path: to }, 'NodeExists');
  if (parents !== true && !exists(parentPath(to))) throw refusal({ op: 'create', path: to }, 'NoNode');
}

/** The refusals that need no look at the descendants. A missing source passes, and fails when it is read. */
export async function checkPlaces(task: Task, from: string, to: string, flags: CopyFlags): Promise<void> {
  if (isWithin(to, from)) throw new UsageError(`the destination ${to} is inside ${from}, the source`);
  if (flags.recursive !== true) return;
  const [tree, paths] = [liveTree(task), [from, to, parentPath(to)]];
  await tree.sync();
  const found = await tree.stat(paths);
  const exists = (path: string): boolean => found[paths.indexOf(path)] !== undefined;
  if (exists(from)) checkDestination(to, flags, exists);
}

export async function source(task: Task, from: string, flags: CopyFlags, context: Context): Promise<Copied> {
  limitHeapGrowth();
  const found = await readNodes(task.client, from, task.call, { recursive: flags.recursive === true });
  const children = (await task.client.exists(from, task.call))?.numChildren ?? 0;
  if (flags.recursive !== true && children > 0)
    context.stderr.write(line(`skipped ${children} children: use -r to include them`));
  for (const path of found.skipped) context.stderr.write(line(`skipped ${path}: it is ephemeral`));
  if (found.nodes.length === 0)
    throw new UsageError(`${from} is ephemeral: it belongs to a session and cannot be copied`);
  return { ...found, nodes: writable(found.nodes, from, flags) };
}

/** The goal for the destination, and its live nodes. They need not be readable to be overwritten. */
export async function destination(
  task: Task,
  { nodes }: Copied,
  to: string,
  flags: CopyFlags,
): Promise<{ goal: Goal; live: LiveNodes }> {
  const { overwrite, counters, allowOtherReaders } = flags;
  const goal = await copyGoal(task, {
    nodes,
    to,
    counters,
    allowOtherReaders,
    existing: overwrite === true ? overwritten(flags) : { expected: null },
  });
  const live = await readVisible(liveTree(task), goal);
  checkDestination(to, flags, (path) => live.has(path));
  refuseEphemerals(goal, live);
  return { goal, live };
}
