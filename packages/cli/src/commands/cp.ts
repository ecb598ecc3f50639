// corral cp <from> <to>: a node, or with -r all of it, once more.

import type { Command } from 'commander';
import type { Context } from '../context.ts';
import { placed } from '../copy.ts';
import type { CopiedNode } from '../copy.ts';
import { source, told } from '../copy-command.ts';
import type { CopyFlags } from '../copy-command.ts';
import { UsageError } from '../exit-codes.ts';
import { noAclHelp } from '../masked-acl.ts';
import { apply } from '../move/apply.ts';
import { lookUp, plan } from '../move/plan.ts';
import type { Write } from '../move/write.ts';
import { inWindows } from '../tree.ts';
import { examples } from '../verb.ts';
import { globalsOf, withClient } from '../with-client.ts';
import type { Task } from '../with-client.ts';

interface CpFlags extends CopyFlags {
  readonly overwrite?: boolean;
}

export function registerCp(program: Command, context: Context): void {
  const command = program
    .command('cp')
    .argument('<from>')
    .argument('<to>')
    .option('-r, --recursive', 'everything below it, too')
    .option('-p, --parents', 'make missing parents of <to>')
    .option('--no-acl', noAclHelp)
    .option('--overwrite', 'replace data of nodes that are there')
    .description('copy a node with its data and access list')
    .action(async (from: string, to: string, flags: CpFlags, command: Command) => {
      const globals = globalsOf(command);
      const count = await withClient(globals, 'one command', async (task) => {
        const found = await source(task, from, to, flags, context);
        const writes = await inWindows(found.nodes, (node) => writeOf(task, node, placed(to, node.path), flags));
        await apply(task, await plan(task, writes, context, { parents: flags.parents === true }), context);
        return found.nodes.length;
      });
      await told(context, globals, { from, to, copied: count }, `${count} copied\n`);
    });
  examples(command, 'cp /config /config-backup -r', 'cp /a /b/c/d -p');
}

async function writeOf(task: Task, node: CopiedNode, path: string, { overwrite }: CpFlags): Promise<Write> {
  const there = overwrite === true ? await lookUp(task, path) : null;
  if (there === null) return { op: 'create', path, node };
  if (there.ephemeral) throw new UsageError(`${path} is ephemeral: the copy would go with the session of its owner`);
  return { op: 'setData', path, node, oldBytes: there.dataLength };
}
