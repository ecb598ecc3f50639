// corral purge <dataDir>: deletes what a server leaves to the operator, and more on request.

import { existsSync, readdirSync, statSync } from 'node:fs';
import * as path from 'node:path';
import { isSetAside } from '@corral/core';
import { NodeFiles, Purger } from '@corral/storage';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { warn } from '../../lib/user-input.ts';
import { parseCount } from '../../lib/values.ts';
import { confirmed, counted, examples, lines } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import { existing } from '../../lib/data-files.ts';

interface PurgeFlags {
  readonly dataLogDir?: string;
  readonly keep?: string;
  readonly dryRun?: boolean;
  readonly setAside?: boolean;
}

const keepMin = 3;

export function registerPurge(program: Command, context: Context): void {
  const command = program
    .command('purge')
    .argument('<dataDir>', 'the dataDir of a server, which may be running')
    .option('--data-log-dir <dir>', 'the dataLogDir of the server, if it differs from dataDir')
    .option('--keep <n>', 'keep only n valid snapshots (at least 3) and their logs, whatever history and backups need')
    .option('--set-aside', 'delete the directories damaged-*, differing-* and discarded-* instead')
    .option('-n, --dry-run', 'list the files without deleting them')
    .description('delete the snapshots and logs from before a takeover, and those that history and backups do not need')
    .action(async (dataDir: string, flags: PurgeFlags, command: Command) => {
      const globals = globalsOf(command);
      const keep = flags.keep === undefined ? undefined : parseCount(flags.keep);
      if (keep !== undefined && keep < keepMin)
        throw new UsageError(`--keep must be at least ${keepMin}: a snapshot may turn out to be damaged`);
      const { dataLogDir } = existing({ dataDir, dataLogDir: flags.dataLogDir });
      const dirs = { snapDir: path.join(dataDir, 'version-2'), logDir: path.join(dataLogDir ?? dataDir, 'version-2') };
      checkSameServer(dirs.snapDir, dirs.logDir);
      const purger = new Purger({ ...dirs, keep });
      const isAside = flags.setAside === true;
      const files = await (isAside ? purger.planSetAside() : purger.plan());
      const what = counted(files.length, isAside ? 'set-aside folder' : 'file');
      if (files.length > 0 && isAside)
        warn(
          context,
          `this may be the only copy of some writes: ${files.map((file) => path.basename(file)).join(', ')}`,
        );
      else if (files.length > 0 && keep !== undefined)
        warn(
          context,
          `history and undo will reach back only ${keep} snapshots, and a backup that is behind gets a gap`,
        );
      if (files.length > 0 && isAside && isSetAside(new NodeFiles(), dirs.snapDir))
        warn(
          context,
          'THIS IS ALL THE DATA OF THIS MEMBER. If the others have no leader, keep it and run `corral cluster recover`',
        );
      const wanted = flags.dryRun !== true && files.length > 0;
      if (wanted && !(await confirmed(context, globals, `Delete ${what}`))) return;
      if (wanted) await (isAside ? purger.removeSetAside(files) : purger.run());
      await report(context, globals.output, {
        value: files,
        rows: files.map((file) => ({ file })),
        text: () => lines(files),
      });
      context.stderr.write(`${what} ${wanted ? 'deleted' : 'would be deleted'}\n`);
    });
  examples(command, 'purge /var/lib/zookeeper --dry-run', 'purge /var/lib/zookeeper --keep 5 -y');
}

/** Rejects snapshot and log directories of different servers: purging would then delete logs that are still needed. */
function checkSameServer(snapDir: string, logDir: string): void {
  if (!existsSync(snapDir) || !existsSync(logDir)) return;
  const [a, b] = [snapDir, logDir].map((dir) => statSync(dir, { bigint: true }));
  if (a.dev === b.dev && a.ino === b.ino) return;
  for (const [dir, kind] of [
    [snapDir, 'log'],
    [logDir, 'snapshot'],
  ]) {
    if (readdirSync(dir).some((name) => name.startsWith(`${kind}.`)))
      throw new UsageError(
        `${dir} has ${kind}s, so these are not the dataDir and dataLogDir of one server; nothing was deleted`,
      );
  }
}
