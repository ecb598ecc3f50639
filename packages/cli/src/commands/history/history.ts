import { Option } from 'commander';
import type { Command } from 'commander';
import { globalsOf } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { positiveFor } from '../../lib/values.ts';
import { examples } from '../../lib/verb.ts';
import type { DeletedFlags } from './deleted.ts';
import type { HistoryFlags } from './listing.ts';
import { addSourceOptions, momentOption } from './options.ts';

export function registerHistory(program: Command, context: Context): void {
  const filters = [
    new Option('--grouped', 'join the parts of an unfinished delete, and siblings, as the text output does'),
    momentOption('--until', 'only deletes that began by this moment'),
    new Option('--client <text>', "a session id, or a part of a client's name, address or identity"),
    new Option('--min-nodes <n>', 'only entries with at least this many missing nodes').argParser(
      positiveFor('--min-nodes'),
    ),
    new Option('--order <order>', 'what comes first (default: size as text, else the oldest)').choices([
      'size',
      'newest',
    ]),
    new Option('--page <n>', 'the page to show (default: 1)').argParser(positiveFor('--page')),
  ];
  const command = program
    .command('history')
    .argument('<path>', 'a node, which need not exist any more')
    .option('-r, --recursive', 'include all descendants')
    .addOption(momentOption('--since', 'only changes after this moment'))
    .option(
      '--limit <n>',
      'only the last n changes, if given. With --deleted, entries per page (default: 1000)',
      positiveFor('--limit'),
    )
    .option('--deleted', 'list the deleted subtrees at or below the path instead')
    .description('show who changed a node, when and how')
    .action(async (path: string, flags: HistoryFlags & DeletedFlags, command: Command) => {
      const invocation = { flags, globals: globalsOf(command), context };
      if (flags.deleted === true) return (await import('./deleted.ts')).listDeletions(invocation, path);
      const stray = filters.find((option) => option.attributeName() in flags);
      if (stray !== undefined) throw new UsageError(`${stray.long} needs --deleted`);
      return (await import('./listing.ts')).listChanges(invocation, path);
    });
  for (const option of filters) command.addOption(option.helpGroup('With --deleted:'));
  examples(
    addSourceOptions(command),
    'history /config',
    'history /config --limit 5',
    'history /app -r --since 10m',
    'history / --deleted',
    'history / --deleted --min-nodes 10 --client 10.0.0.7',
    'history /config --data-dir /var/lib/zookeeper -o ndjson',
  );
}
