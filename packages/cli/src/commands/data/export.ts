import { documentFormats } from '@corral/shell/export-format';
import type { DocumentFormat } from '@corral/shell/export-format';
import { Option } from 'commander';
import type { Command } from 'commander';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { isNameOf, writePrivately, writeRedirected } from '../../lib/atomic-file.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, hasCode } from '../../lib/exit-codes.ts';
import { examples, line } from '../../lib/verb.ts';
import { writable } from '../../nodes/masked-acl.ts';
import type { Copied } from '../../nodes/subtree.ts';
import { documentText } from '../../transfer/export-format.ts';
import { atTree, parseTreeSource, treeSourceHelp, readTreeSource, readTree } from '../../transfer/tree-source.ts';
import type { TreeSource } from '../../transfer/tree-source.ts';
import { addAtOptions, refuseSource } from '../history/options.ts';
import type { AtFlags } from '../history/options.ts';

interface ExportFlags extends AtFlags {
  readonly file?: string;
  readonly as?: DocumentFormat;
  /** True to export the ACLs of the nodes; false with --no-acl. */
  readonly acl: boolean;
  readonly counters: boolean;
  readonly skipUnreadable?: boolean;
}

export function registerExport(program: Command, context: Context): void {
  const command = program
    .command('export')
    .argument('<path>', treeSourceHelp)
    .option('-f, --file <file>', 'output file, which only you can read (default: standard output)')
    .addOption(
      new Option('--as <format>', 'file format (default: from the file extension, or json)').choices([
        ...documentFormats,
      ]),
    )
    .option('--no-acl', 'omit ACLs; imported nodes will be open to all clients')
    .option('--no-counters', 'omit all sequence counters; used numbers may be issued again')
    .option('--skip-unreadable', 'leave out the subtrees that you may not read, and list them')
    .description('export a subtree as JSON, YAML or ndjson, with data, ACLs and times')
    .action(async (path: string, flags: ExportFlags, command: Command) => {
      const globals = globalsOf(command);
      const location = parseTreeSource(path);
      const { nodes, skipped } = await read(location, flags, globals, context);
      const top = location.kind === 'file' ? location.top : location.path;
      const text = await documentText(
        top,
        writable(flags.counters ? nodes : nodes.map((node) => ({ ...node, sequence: undefined })), top, flags),
        flags.as ?? formatOf(flags.file ?? globals.output),
      );
      await save(text, flags.file, nodes, context);
      for (const left of skipped) context.stderr.write(line(`skipped ${left}: it is ephemeral`));
      context.stderr.write(line(`${nodes.length} nodes exported`));
    });
  examples(
    addAtOptions(command),
    'export /config > config.json',
    'export / -f backup.yaml',
    'export /config --as ndjson | jq .path',
    'export /config --at 1h',
    'export snapshot.1f#/config',
  );
}

async function save(text: string, file: string | undefined, nodes: Copied['nodes'], context: Context): Promise<void> {
  const { fd } = context.stdout;
  if (file !== undefined && (fd === undefined || !(await isNameOf(fd, file)))) return writePrivately(file, text);
  const print = async (): Promise<void> => {
    context.stdout.write(Buffer.from(text));
    await context.written?.();
  };
  if (fd === undefined) return print();
  await writeRedirected(fd, async (isPublic) => {
    if (isPublic && (await import('../../transfer/copy.ts')).hasProtectedValues(nodes))
      throw new Error(
        'the export has protected values, but everyone may read the output file, and it cannot be made private: ' +
          'use -f FILE, or chmod o-r the file first',
      );
    await print();
  });
}

/** Reads the subtree to export. Throws if its root is missing, instead of producing an empty export. */
async function read(
  location: TreeSource,
  flags: ExportFlags,
  globals: GlobalOptions,
  context: Context,
): Promise<Copied> {
  if (flags.at !== undefined) {
    const { pastCopies } = await import('../history/past-reads.ts');
    return (await pastCopies({ flags, globals, context }, location, [flags.at]))[0];
  }
  refuseSource(flags, '--at');
  if (location.kind === 'file') {
    const found = await readTreeSource(location, globals, context, { complete: true });
    if (location.top === '/' || found.nodes.length + found.skipped.length > 0) return found;
    throw new CodedError('NoNode', `${location.file} has no node ${location.top}`);
  }
  return atTree(location, globals, 'one command', async (task) => {
    await task.client.get(location.path, task.call);
    const denied = flags.skipUnreadable === true ? new Set<string>() : undefined;
    const found = await readTree(task, location.path, context, { denied }).catch((error: unknown) => {
      if (!denied && hasCode(error, 'NoAuth')) (error as Error).message += '; --skip-unreadable exports the rest';
      throw error;
    });
    for (const path of denied ?? []) context.stderr.write(line(`skipped ${path} and its subtree: you may not read it`));
    return found;
  });
}

function formatOf(name: string): DocumentFormat {
  const ending = name.slice(name.lastIndexOf('.') + 1).replace('yml', 'yaml');
  return documentFormats.find((format) => format === ending) ?? 'json';
}
