import { formatZxid } from '@corral/protocol';
import { Option } from 'commander';
import type { Command } from 'commander';
import { globalsOf } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { parseGuardZxid, parseZxid } from '../../lib/data-files.ts';
import { parseSession } from '../../lib/values.ts';
import { examples } from '../../lib/verb.ts';
import { addCounterOptions } from '../../transfer/counter-options.ts';
import { addSourceOptions, momentOption } from './options.ts';
import type { RestoreFlags } from './recovery/choices.ts';

function parseRange(text: string): string {
  const [session, ...zxids] = /^(.+):(\w+)-(\w+)$/.exec(text)?.slice(1) ?? [text];
  const id = session === 'all' || session === 'unconsumed' ? session : parseSession(session);
  return zxids.length === 0 ? id : `${id}:${zxids.map((zxid) => formatZxid(parseZxid(zxid))).join('-')}`;
}

const addRanges = (text: string, earlier: string[] = []): string[] => [...earlier, ...text.split(',').map(parseRange)];

export function registerRestore(program: Command, context: Context): void {
  const command = program
    .command('restore')
    .argument('<path>', 'without --at, what a recursive delete removed at or below it comes back')
    .addOption(momentOption('--at', 'return the subtree to its state at this moment'))
    .option(
      '--unchanged-since <zxid>',
      'fail rather than overwrite data that was written after this zxid',
      parseGuardZxid,
    )
    .option('--allow-gaps', 'go on although a gap in the history may hide deletes or sequence counters')
    .option('--dry-run', 'show the plan and change nothing')
    .description('bring back a deleted subtree, or an earlier state of one')
    .action(async (path: string, flags: RestoreFlags, command: Command) =>
      (await import('./goals.ts')).restore({ flags, globals: globalsOf(command), context }, path),
    );
  const choices = [
    new Option(
      '--deletion <zxid>',
      'an entry of `corral history --deleted` (default: the delete of the path)',
    ).argParser(parseZxid),
    momentOption('--since', 'ignore the deletes up to this moment'),
    new Option(
      '--include <session,...>',
      'also revert these deletes: SESSION, SESSION:FIRST-LAST (zxids), all or unconsumed',
    ).argParser(addRanges),
    new Option('--exclude <session,...>', 'do not revert these deletes').argParser(addRanges),
    new Option('--prefer <state>', 'the state to which a path returns that was deleted twice').choices([
      'older',
      'newer',
    ]),
    new Option('--keep-recreated', 'accept the data and ACLs of nodes that clients have recreated'),
    new Option('--overwrite', 'also restore the data and ACLs of nodes that clients have recreated'),
  ];
  for (const option of choices) command.addOption(option.conflicts('at').helpGroup('Without --at:'));
  examples(
    addSourceOptions(addCounterOptions(command)),
    'restore /app',
    'restore /app --include 0x100000a2b3c0001 --since 1h',
    'restore /app --at 10m --dry-run',
    'restore /app --at 2026-01-31T12:00:00Z --backup s3://backups/corral',
  );
}
