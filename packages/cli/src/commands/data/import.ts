import { limitHeapGrowth } from '@corral/member';
import { Option } from 'commander';
import type { Command } from 'commander';
import { overwrites } from '@corral/history';
import type { Step } from '@corral/history';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { confirmed, examples, lines } from '../../lib/verb.ts';
import { writable } from '../../nodes/masked-acl.ts';
import { addAclOptions, overwritten } from '../../transfer/acl-options.ts';
import type { AclFlags } from '../../transfer/acl-options.ts';
import { announcePlan } from '../../transfer/check-plan.ts';
import type { PlanFlags } from '../../transfer/check-plan.ts';
import { planCopy } from '../../transfer/copy.ts';
import { addCounterOptions } from '../../transfer/counter-options.ts';
import { readExport } from '../../transfer/tree-source.ts';
import { writePlan } from '../../transfer/write-plan.ts';

interface ImportFlags extends PlanFlags, AclFlags {
  readonly prune?: boolean;
  readonly counters: boolean;
  readonly onConflict: 'skip' | 'overwrite' | 'fail';
}

export function registerImport(program: Command, context: Context): void {
  const command = program
    .command('import')
    .argument('<file>', 'JSON, YAML or ndjson; - for standard input')
    .argument('[path]', 'target path', '/')
    .option('-n, --dry-run', 'print the changes without making them')
    .option('--prune', 'delete nodes that the file does not have')
    .addOption(
      new Option('--on-conflict <what>', 'action for existing nodes with different data')
        .choices(['skip', 'overwrite', 'fail'])
        .default('fail'),
    )
    .description('import nodes from an export file')
    .action((file: string, path: string, _flags: unknown, command: Command) =>
      importFile(file, path, command, context),
    );
  examples(
    addCounterOptions(addAclOptions(command)),
    'import config.json /config',
    'import backup.yaml / --dry-run',
    'import - /config --on-conflict overwrite',
  );
}

async function importFile(file: string, path: string, command: Command, context: Context): Promise<void> {
  const [globals, flags] = [globalsOf(command), command.opts<ImportFlags>()];
  if (flags.acl === true && flags.onConflict === 'skip')
    throw new UsageError('--acl changes existing nodes, but --on-conflict skip leaves them alone: choose one');
  limitHeapGrowth();
  const { root, nodes: found } = await readExport(file, context, flags.prune === true);
  const source = flags.acl === false ? writable(found, path, flags) : found;
  await withClient(globals, 'one command', async (task) => {
    const existing = flags.onConflict === 'skip' ? ({ only: 'existence' } as const) : overwritten(flags);
    const { counters, allowOtherReaders } = flags;
    const copy = { nodes: source, to: path, existing, counters, allowOtherReaders, prunes: flags.prune === true };
    const { plan, changes } = await planCopy(task, copy);
    if (flags.onConflict === 'fail') refuseConflicts(changes);
    const extra = changes.filter(({ op }) => op === 'delete').length;
    // Require an explicit path: if it was forgotten, --prune would replace the whole tree with one subtree.
    if (extra > 0 && command.args.length < 2 && root !== '/' && task.client.fullPath('/') === '/')
      throw new UsageError(
        `this is an export of ${root === '' ? 'an unknown root' : JSON.stringify(root)}, but without a path --prune deletes from the whole tree: name the target, even if it is /`,
      );
    const checked = await announcePlan(task, plan, context, flags);
    if (flags.dryRun !== true) {
      if (extra > 1 && !(await confirmed(context, globals, `Delete ${extra} nodes that the file does not have`)))
        return;
      await writePlan(task, checked, context);
      context.stderr.write(`${changes.length} changes, ${source.length} nodes in the file\n`);
      if (globals.output === 'text') return;
    }
    const rows = changes.toSorted(inReportOrder).map((step) => ({ action: actions[step.op], path: step.path }));
    const text = () => lines(rows.map((row) => `${row.action} ${row.path}`));
    await report(context, globals.output, { value: rows, rows, text });
  });
}

const actions: Partial<Record<Step['op'], string>> = {
  create: 'create',
  setData: 'set',
  setAcl: 'set-acl',
  delete: 'delete',
};

const inReportOrder = (a: Step, b: Step): number =>
  Number(a.op === 'delete') - Number(b.op === 'delete') || (a.path < b.path ? -1 : 1);

function refuseConflicts(changes: readonly Step[]): void {
  const conflicts = changes.filter(overwrites);
  if (conflicts.length === 0) return;
  const rest = conflicts.length === 1 ? '' : ` and ${conflicts.length - 1} more`;
  throw new UsageError(
    `${conflicts[0].path}${rest} already exist with different data: choose --on-conflict skip or overwrite`,
  );
}
