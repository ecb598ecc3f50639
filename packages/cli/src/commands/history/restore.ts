import type { Command } from 'commander';
import { globalsOf } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { parseZxid } from '../../lib/data-files.ts';
import { examples } from '../../lib/verb.ts';
import { addSourceOptions, momentOption } from './options.ts';
import type { RestoreFlags } from './revert.ts';

export function registerRestore(program: Command, context: Context): void {
  const command = program
    .command('restore')
    .argument('<path>', 'without --at, a deleted node: it comes back with all that was deleted below it')
    .addOption(momentOption('--at', 'return the subtree to its state at this moment'))
    .option('--unchanged-since <zxid>', 'fail rather than overwrite data that was written after this zxid', parseZxid)
    .option('--dry-run', 'show the plan and change nothing')
    .description('bring back a deleted subtree, or an earlier state of one')
    .action(async (path: string, flags: RestoreFlags, command: Command) =>
      (await import('./revert.ts')).restore({ flags, globals: globalsOf(command), context }, path),
    );
  examples(
    addSourceOptions(command),
    'restore /app',
    'restore /app --at 10m --dry-run',
    'restore /app --at 2026-01-31T12:00:00Z --backup s3://backups/corral',
  );
}
