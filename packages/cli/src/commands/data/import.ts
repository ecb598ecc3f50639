import { Option } from 'commander';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { absolutePath } from '../../nodes/subtree.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { noAclHelp, writable } from '../../nodes/masked-acl.ts';
import { apply } from '../../transfer/apply.ts';
import { compare, keepingParents, listed, refuseEphemerals, writesOf } from '../../transfer/compare.ts';
import type { Difference } from '../../transfer/compare.ts';
import { readExport, readTree } from '../../transfer/tree-source.ts';
import { dryRun, plan } from '../../transfer/plan.ts';
import { report } from '../../lib/output.ts';
import { confirmed, examples, lines } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';

interface ImportFlags {
  readonly dryRun?: boolean;
  readonly prune?: boolean;
  /** True to import the ACLs of the nodes; false with --no-acl. */
  readonly acl: boolean;
  readonly onConflict: 'skip' | 'overwrite' | 'fail';
}

export function registerImport(program: Command, context: Context): void {
  const command = program
    .command('import')
    .argument('<file>', 'JSON, YAML or ndjson; - for standard input')
    .argument('[path]', 'target path', '/')
    .option('-n, --dry-run', 'print the changes without making them')
    .option('--no-acl', noAclHelp)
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
    command,
    'import config.json /config',
    'import backup.yaml / --dry-run',
    'import - /config --on-conflict overwrite',
  );
}

async function importFile(file: string, path: string, command: Command, context: Context): Promise<void> {
  const [globals, flags] = [globalsOf(command), command.opts<ImportFlags>()];
  const { root, nodes: found } = await readExport(file, context, flags.prune === true);
  const source = flags.acl ? found : writable(found, path, flags);
  await withClient(globals, 'one command', async (task) => {
    const { nodes, skipped } = await readTree(task, path, context);
    const chosen = choose(keepingParents(compare(source, nodes, { acls: false }), source), path, flags);
    const extra = chosen.filter(({ kind }) => kind === 'extra').length;
    // Require an explicit path: if it was forgotten, --prune would replace the whole tree with one subtree.
    if (extra > 0 && command.args.length < 2 && root !== '/' && task.client.fullPath('/') === '/')
      throw new UsageError(
        `this is an export of ${root === '' ? 'an unknown root' : JSON.stringify(root)}, but without a path --prune deletes from the whole tree: name the target, even if it is /`,
      );
    writable(listed(chosen), path, { acl: true });
    refuseEphemerals(chosen, path, skipped);
    const writes = writesOf(chosen, path);
    if (flags.dryRun === true) await dryRun(task, writes, context);
    else {
      const planned = await plan(task, writes, context);
      if (extra > 1 && !(await confirmed(context, globals, `Delete ${extra} nodes that the file does not have`)))
        return;
      await apply(task, planned, context);
      context.stderr.write(`${chosen.length} changes, ${source.length} nodes in the file\n`);
      if (globals.output === 'text') return;
    }
    const rows = chosen.map(({ path: below, kind }) => ({ action: actions[kind], path: absolutePath(path, below) }));
    const text = () => lines(rows.map((row) => `${row.action} ${row.path}`));
    await report(context, globals.output, { value: rows, rows, text });
  });
}

const actions: Readonly<Record<Difference['kind'], string>> = {
  missing: 'create',
  data: 'set',
  acl: 'set-acl',
  'acl unknown': 'set-acl',
  extra: 'delete',
};

/** Selects the differences to apply, according to --on-conflict and --prune. */
function choose(differences: readonly Difference[], path: string, flags: ImportFlags): Difference[] {
  // The root always exists, and an import never changes its data.
  const counted = differences.filter(({ path: below }) => absolutePath(path, below) !== '/');
  const conflicts = counted.filter(({ kind }) => kind === 'data');
  if (flags.onConflict === 'fail' && conflicts.length > 0) {
    const first = absolutePath(path, conflicts[0].path);
    const rest = conflicts.length === 1 ? '' : ` and ${conflicts.length - 1} more`;
    throw new UsageError(`${first}${rest} already exist with different data: choose --on-conflict skip or overwrite`);
  }
  return counted.filter(
    ({ kind }) =>
      kind === 'missing' ||
      (kind === 'data' && flags.onConflict === 'overwrite') ||
      (kind === 'extra' && flags.prune === true),
  );
}
