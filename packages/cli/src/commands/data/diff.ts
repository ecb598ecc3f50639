// corral diff <a> <b>: compares two subtrees, each on a server or in a file, or one subtree at two moments.

import type { Command } from 'commander';
import type { Moment } from '@corral/history';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { reportDifferences, showDifferences } from '../../transfer/differences.ts';
import type { DiffFlags } from '../../transfer/differences.ts';
import { parseTreeSource, treeSourceHelp } from '../../transfer/tree-source.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import { addSourceOptions, momentOption, refuseSource } from '../history/options.ts';
import type { SourceFlags } from '../history/source.ts';

interface Flags extends DiffFlags, SourceFlags {
  readonly from?: Moment;
  readonly to?: Moment;
}

export function registerDiff(program: Command, context: Context): void {
  const command = program
    .command('diff')
    .argument('<a>', treeSourceHelp)
    .argument('[b]', 'the second subtree: a path, host:port/path, zk://host/path, or a file; omit it with --from')
    .option('--acl', 'also compare ACLs')
    .addOption(momentOption('--from', 'compare <a> with itself, from this moment'))
    .addOption(momentOption('--to', 'up to this moment instead of the end of the history'))
    .description('compare two subtrees, or two moments of one; exit with 1 if they differ')
    .action(async (a: string, b: string | undefined, flags: Flags, command: Command) => {
      const [globals, { from, to }] = [globalsOf(command), flags];
      if (b !== undefined && (from ?? to) === undefined) {
        refuseSource(flags, '--from');
        return showDifferences(parseTreeSource(a), parseTreeSource(b), flags, globals, context);
      }
      if (b !== undefined || from === undefined) throw new UsageError('diff takes two subtrees, or one with --from');
      const { pastCopies } = await import('../history/past-reads.ts');
      const [left, right] = await pastCopies({ flags, globals, context }, parseTreeSource(a), [from, to]);
      return reportDifferences(left, right, { ...flags, detailed: true }, globals, context);
    });
  examples(
    addSourceOptions(command),
    'diff /blue /green',
    'diff /config config.json',
    'diff zk1:2181/app zk2:2181/app',
    'diff /app --from 1h --to 10m',
    'diff snapshot.1f#/app /app',
  );
}
