import type { Command } from 'commander';
import { globalsOf } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { parseZxid } from '../../lib/data-files.ts';
import { examples } from '../../lib/verb.ts';
import { addReadersOption } from '../../transfer/acl-options.ts';
import { addCounterOptions } from '../../transfer/counter-options.ts';
import { addSourceOptions } from './options.ts';
import type { RevertFlags } from './revert.ts';

export function registerUndo(program: Command, context: Context): void {
  const command = program
    .command('undo')
    .argument('<zxid>', 'the transaction, as `corral history` shows it', parseZxid)
    .option('--allow-gaps', 'go on although a gap in the history may hide a sequence counter')
    .option('--dry-run', 'show the plan and change nothing')
    .description('revert one transaction, unless its nodes have changed since')
    .action(async (zxid: number, flags: RevertFlags, command: Command) =>
      (await import('./goals.ts')).undo({ flags, globals: globalsOf(command), context }, zxid),
    );
  examples(
    addSourceOptions(addCounterOptions(addReadersOption(command))),
    'undo 0x1f --dry-run',
    'undo 0x1f',
    'undo 0x1f --data-dir /var/lib/zookeeper',
  );
}
