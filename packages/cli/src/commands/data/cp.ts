import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { absolutePath } from '../../nodes/subtree.ts';
import type { CopiedNode } from '../../nodes/subtree.ts';
import { source, printResult } from './copy-options.ts';
import type { CopyFlags } from './copy-options.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { noAclHelp } from '../../nodes/masked-acl.ts';
import { apply } from '../../transfer/apply.ts';
import { lookUp, plan } from '../../transfer/plan.ts';
import type { Write } from '../../nodes/write.ts';
import { inWindows } from '../../nodes/walk.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';

interface CpFlags extends CopyFlags {
  readonly overwrite?: boolean;
}

export function registerCp(program: Command, context: Context): void {
  const command = program
    .command('cp')
    .argument('<from>')
    .argument('<to>')
    .option('-r, --recursive', 'include all descendants')
    .option('-p, --parents', 'create missing parents of <to>')
    .option('--no-acl', noAclHelp)
    .option('--overwrite', 'replace the data of existing nodes')
    .description('copy a node with its data and ACL')
    .action(async (from: string, to: string, flags: CpFlags, command: Command) => {
      const globals = globalsOf(command);
      const count = await withClient(globals, 'one command', async (task) => {
        const found = await source(task, from, to, flags, context);
        const writes = await inWindows(found.nodes, (node) => writeOf(task, node, absolutePath(to, node.path), flags));
        await apply(task, await plan(task, writes, context, { parents: flags.parents === true }), context);
        return found.nodes.length;
      });
      await printResult(context, globals, { from, to, copied: count }, `${count} copied\n`);
    });
  examples(command, 'cp /config /config-backup -r', 'cp /a /b/c/d -p');
}

async function writeOf(task: Task, node: CopiedNode, path: string, { overwrite }: CpFlags): Promise<Write> {
  const there = overwrite === true ? await lookUp(task, path) : null;
  if (there === null) return { op: 'create', path, node };
  if (there.ephemeral)
    throw new UsageError(
      `cannot overwrite ${path}: it is ephemeral, so the copied data would be deleted when its session ends`,
    );
  return { op: 'setData', path, node, oldBytes: there.dataLength };
}
