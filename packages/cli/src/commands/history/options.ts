// The options that select a source of history and a moment in it. The replay code is loaded only when they are used.

import { Option } from 'commander';
import type { Command } from 'commander';
import type { Moment } from '@corral/history';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { parsePastMoment } from '../../lib/values.ts';
import type { Reading } from '../../nodes/walk.ts';
import type { SourceFlags } from './source.ts';

export interface AtFlags extends SourceFlags {
  readonly at?: Moment;
}

export const momentOption = (flag: string, meaning: string): Option =>
  new Option(`${flag} <zxid|time>`, `${meaning}: 0x1f, 10m or 2026-01-31T12:00:00Z`).argParser((text) =>
    parsePastMoment(text, flag),
  );

export function addSourceOptions(command: Command): Command {
  const options = [
    new Option('--admin <host:port,...>', 'a server (default: those of --server)'),
    new Option('--data-dir <dir>', 'a data directory of Corral or Apache ZooKeeper').conflicts('admin'),
    new Option('--data-log-dir <dir>', 'its dataLogDir, if that is separate'),
    new Option('--backup <place>', 'a backup: a directory or s3://bucket/prefix').conflicts(['admin', 'dataDir']),
    new Option('--history <id>', 'the history to read, if the backup has several'),
  ];
  for (const option of options) command.addOption(option.helpGroup('Source of the history:'));
  return command;
}

export const addAtOptions = (command: Command): Command =>
  addSourceOptions(command.addOption(momentOption('--at', 'read the state of a past moment')));

/** Throws if --admin, --data-dir or --backup is given without a past zxid or time: the live tree would be read. */
export function refuseSource({ admin, dataDir, dataLogDir, backup, history }: SourceFlags, needed: string): void {
  if ((admin ?? dataDir ?? dataLogDir ?? backup ?? history) !== undefined)
    throw new UsageError(`--admin, --data-dir and --backup name a source of history, so they need ${needed}`);
}

/** Runs `work` on the live tree, or with --at on the past one. `depth` is the number of levels that it lists. */
export async function withTree<T>(
  command: Command,
  context: Context,
  { path, depth }: { readonly path: string; readonly depth: number },
  work: (reading: Reading) => Promise<T>,
): Promise<T> {
  const [globals, flags] = [globalsOf(command), command.opts<AtFlags>()];
  if (flags.at === undefined) {
    refuseSource(flags, '--at');
    return withClient(globals, 'one command', work);
  }
  const { pastReader } = await import('./past-reads.ts');
  return work({ client: await pastReader({ flags, globals, context }, path, depth, flags.at), call: {} });
}
