import { ZkError } from '@corral/client';
import { checkMoveSize, planOf, planOfMove, readVisible, totalsOf, unfinishedGoal } from '@corral/history';
import type { Plan } from '@corral/history';
import type { Command } from 'commander';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError, hasCode } from '../../lib/exit-codes.ts';
import { confirmed, examples } from '../../lib/verb.ts';
import { changedMeanwhile } from '../../nodes/changed-meanwhile.ts';
import { ifAllowed } from '../../nodes/walk.ts';
import { refusal } from '../../nodes/write.ts';
import { addNewAclOptions } from '../../transfer/acl-options.ts';
import { announcePlan } from '../../transfer/check-plan.ts';
import { throwWithChoices } from '../../transfer/copy.ts';
import { addCounterOptions } from '../../transfer/counter-options.ts';
import { liveTree } from '../../transfer/live-tree.ts';
import { writePlan } from '../../transfer/write-plan.ts';
import { checkPlaces, destination, source, printResult } from './copy-options.ts';
import type { CopyFlags } from './copy-options.ts';

export function registerMv(program: Command, context: Context): void {
  const command = program
    .command('mv')
    .argument('<from>')
    .argument('<to>')
    .option('-r, --recursive', 'include all descendants')
    .option('-p, --parents', 'create missing parents of <to>')
    .description('move a node in one transaction')
    .action(async (from: string, to: string, flags: CopyFlags, command: Command) => {
      const globals = globalsOf(command);
      const count = await withClient(globals, 'one command', async (task) => {
        const plan = await planMove(task, from, to, flags, context);
        const checked = await announcePlan(task, plan, context, flags);
        const moved = totalsOf(plan).delete;
        if (moved > 1 && !(await confirmed(context, globals, `Move ${moved} nodes from ${from} to ${to}`))) return 0;
        await writePlan(task, checked, context).catch(throwWithAdvice);
        return moved;
      });
      await printResult(context, globals, { from, to, moved: count }, `${count} moved\n`);
    });
  examples(addCounterOptions(addNewAclOptions(command)), 'mv /jobs/7 /done/7', 'mv /app /app-old -r -y');
}

/** A move deletes only its source, so a conflict of a delete means that the source has changed. */
function throwWithAdvice(error: unknown): never {
  const isOfSource = ZkError.is(error) && error.op === 'delete';
  if (!isOfSource || !['BadVersion', 'NoNode', 'NotEmpty'].includes(error.code)) throw error;
  throw changedMeanwhile(error, 'a client has changed that node or its children after the command read them');
}

/** Zero if the server does not report the count. */
async function descendantsOf({ client, call }: Task, path: string): Promise<number> {
  // ZooKeeper before 3.6 disconnects after the count. This read waits for the new connection.
  const reconnected = async (): Promise<unknown> => ifAllowed(client.exists('/', call));
  try {
    return await client.countDescendants(path, call);
  } catch (error) {
    if (hasCode(error, 'Unimplemented')) await reconnected();
    else if (!hasCode(error, 'NoNode') && !hasCode(error, 'NoAuth') && !hasCode(error, 'ThrottledOp')) throw error;
    return 0;
  }
}

async function planMove(task: Task, from: string, to: string, flags: CopyFlags, context: Context): Promise<Plan> {
  await checkPlaces(task, from, to, flags);
  if (flags.recursive === true) await checkMoveSize(liveTree(task), from, to, await descendantsOf(task, from), 0);
  // The deletes expect this state. It is read before the copied one, so any change in between fails the move.
  const removal = { at: 0, targets: new Map([[from, { node: undefined }]]) };
  const old = await readVisible(liveTree(task), { ...removal, prunes: flags.recursive === true ? from : undefined });
  if (!old.has(from)) {
    // An interrupted move may have left temporary ACLs and counters to finish.
    const moved = await readVisible(liveTree(task), { at: 0, targets: new Map(), prunes: to });
    const rest = await planOf(unfinishedGoal(moved), moved);
    if (rest.steps.length > 0) return rest;
  }
  const dataBytes = [...old.values()].reduce((sum, { data }) => sum + (data?.length ?? 0), 0);
  await checkMoveSize(liveTree(task), from, to, old.size, dataBytes);
  const found = await source(task, from, flags, context);
  if (found.skipped.length > 0) throw new UsageError(`${found.skipped[0]} is ephemeral and cannot be moved`);
  if (!old.has(from)) throw refusal({ op: 'delete', path: from }, 'NoNode');
  if (flags.recursive !== true && old.get(from)!.children > 0) throw refusal({ op: 'delete', path: from }, 'NotEmpty');
  const { goal, live } = await destination(task, found, to, flags);
  return planOfMove(goal, live, old).catch(throwWithChoices);
}
