import { ZkError } from '@corral/client';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { createOptionsOf, createParents, absolutePath } from '../../nodes/subtree.ts';
import type { CopiedNode } from '../../nodes/subtree.ts';
import { source, printResult } from './copy-options.ts';
import type { CopyFlags } from './copy-options.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { noAclHelp } from '../../nodes/masked-acl.ts';
import { checkMultiSize } from '../../nodes/request-size.ts';
import { confirmed, examples } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';

export function registerMv(program: Command, context: Context): void {
  const command = program
    .command('mv')
    .argument('<from>')
    .argument('<to>')
    .option('-r, --recursive', 'include all descendants')
    .option('-p, --parents', 'create missing parents of <to>')
    .option('--no-acl', noAclHelp)
    .description('move a node in one transaction')
    .action(async (from: string, to: string, flags: CopyFlags, command: Command) => {
      const globals = globalsOf(command);
      const count = await withClient(globals, 'one command', async (task) => {
        const found = await source(task, from, to, flags, context);
        if (found.skipped.length > 0) throw new UsageError(`${found.skipped[0]} is ephemeral and cannot be moved`);
        await checkMultiSize(
          task,
          found.nodes.flatMap((node) => [
            { op: 'delete', path: absolutePath(from, node.path), node },
            { op: 'create', path: absolutePath(to, node.path), node },
          ]),
        ).catch(adviseCopy);
        const question = `Move ${found.nodes.length} nodes from ${from} to ${to}`;
        if (found.nodes.length > 1 && !(await confirmed(context, globals, question))) return 0;
        if (flags.parents === true) await createParents(task.client, to, task.call);
        await move(task, found.nodes, from, to);
        return found.nodes.length;
      });
      await printResult(context, globals, { from, to, moved: count }, `${count} moved\n`);
    });
  examples(command, 'mv /jobs/7 /done/7', 'mv /app /app-old -r -y');
}

function adviseCopy(error: unknown): never {
  if (ZkError.is(error, 'TooLarge'))
    error.message += '. mv is one transaction; use cp -r and then rm -r, which are not atomic';
  throw error;
}

/** Moves the nodes atomically in one multi, which fails if a source node has changed since it was read. */
async function move({ client, call }: Task, nodes: readonly CopiedNode[], from: string, to: string): Promise<void> {
  const multi = client.multi();
  for (const node of nodes) multi.create(absolutePath(to, node.path), node.data, createOptionsOf(node));
  for (const node of nodes.toReversed()) multi.delete(absolutePath(from, node.path), { version: node.version });
  await multi.commit(call);
}
