import type { Command } from 'commander';
import { globalsOf } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { examples } from '../../lib/verb.ts';
import type { HistoryFlags } from './listing.ts';
import { addSourceOptions, momentOption } from './options.ts';

export function registerHistory(program: Command, context: Context): void {
  const command = program
    .command('history')
    .argument('<path>', 'a node, which need not exist any more')
    .option('-r, --recursive', 'include all descendants')
    .addOption(momentOption('--since', 'only changes after this moment'))
    .option('--deleted', 'list the deleted subtrees at or below the path instead')
    .description('show who changed a node, when and how')
    .action(async (path: string, flags: HistoryFlags, command: Command) => {
      const { listChanges, listDeletions } = await import('./listing.ts');
      const list = flags.deleted === true ? listDeletions : listChanges;
      await list({ flags, globals: globalsOf(command), context }, path);
    });
  examples(
    addSourceOptions(command),
    'history /config',
    'history /app -r --since 10m',
    'history / --deleted',
    'history /config --data-dir /var/lib/zookeeper -o ndjson',
  );
}
