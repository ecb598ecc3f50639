import type { Command } from 'commander';
import { planOf } from '@corral/history';
import type { Context } from '../../lib/context.ts';
import { checkPlaces, destination, source, printResult } from './copy-options.ts';
import type { CopyFlags } from './copy-options.ts';
import { asPersistent } from '../../nodes/subtree.ts';
import { addAclOptions } from '../../transfer/acl-options.ts';
import { announcePlan } from '../../transfer/check-plan.ts';
import { throwWithChoices } from '../../transfer/copy.ts';
import { addCounterOptions } from '../../transfer/counter-options.ts';
import { writePlan } from '../../transfer/write-plan.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';

export function registerCp(program: Command, context: Context): void {
  const command = program
    .command('cp')
    .argument('<from>')
    .argument('<to>')
    .option('-r, --recursive', 'include all descendants')
    .option('-p, --parents', 'create missing parents of <to>')
    .option('--overwrite', 'replace the data of existing nodes')
    .description('copy a node with its data and ACL')
    .action(async (from: string, to: string, flags: CopyFlags, command: Command) => {
      const globals = globalsOf(command);
      const count = await withClient(globals, 'one command', async (task) => {
        await checkPlaces(task, from, to, flags);
        const found = await source(task, from, flags, context);
        const { goal, live } = await destination(task, { ...found, nodes: found.nodes.map(asPersistent) }, to, flags);
        const plan = await planOf(goal, live).catch(throwWithChoices);
        const checked = await announcePlan(task, plan, context, flags);
        await writePlan(task, checked, context, { resume: 'repeat the command with --overwrite' });
        return found.nodes.length;
      });
      await printResult(context, globals, { from, to, copied: count }, `${count} copied\n`);
    });
  examples(addCounterOptions(addAclOptions(command)), 'cp /config /config-backup -r', 'cp /a /b/c/d -p');
}
