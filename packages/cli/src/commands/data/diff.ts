// corral diff <a> <b>: compares two subtrees, each on a server or in a file.

import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { showDifferences } from '../../transfer/differences.ts';
import type { DiffFlags } from '../../transfer/differences.ts';
import { parseTreeSource, treeSourceHelp } from '../../transfer/tree-source.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

export function registerDiff(program: Command, context: Context): void {
  const command = program
    .command('diff')
    .argument('<a>', treeSourceHelp)
    .argument('<b>', 'the second subtree: a path, host:port/path, zk://host/path, or a file')
    .option('--acl', 'also compare ACLs')
    .description('compare two subtrees; exit with 1 if they differ')
    .action((a: string, b: string, flags: DiffFlags, command: Command) =>
      showDifferences(parseTreeSource(a), parseTreeSource(b), flags, globalsOf(command), context),
    );
  examples(
    command,
    'diff /blue /green',
    'diff /config config.json',
    'diff zk1:2181/app zk2:2181/app',
    'diff snapshot.1f#/app /app',
  );
}
