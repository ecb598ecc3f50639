// corral import-zk <dataDir> <to>: copies the data of a stopped ZooKeeper. The source is never modified.

import { isUnused, planImport, runImport } from '@corral/doctor';
import type { DataDirectories } from '@corral/doctor';
import { formatZxid } from '@corral/protocol';
import { propertyValue, shellQuote } from '@corral/text';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { ProblemsFound, UsageError } from '../../lib/exit-codes.ts';
import { progress } from '../../lib/progress.ts';
import { report } from '../../lib/output.ts';
import { counted, examples, lines } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { existing, missesLogs } from '../../lib/data-files.ts';

interface ImportFlags {
  readonly dataLogDir?: string;
  readonly toLogDir?: string;
  readonly dryRun?: boolean;
}

export function registerImportZk(program: Command, context: Context): void {
  const command = program
    .command('import-zk')
    .argument('<dataDir>', 'the dataDir of a stopped ZooKeeper')
    .argument('<to>', 'a new dataDir, for corral server')
    .option('--data-log-dir <dir>', 'the dataLogDir of that ZooKeeper, if it differs from dataDir')
    .option('--to-log-dir <dir>', 'a new dataLogDir, if it should be another directory')
    .option('-n, --dry-run', 'validate and list the files without copying them')
    .summary('copy the snapshots and logs of ZooKeeper')
    .description('copy the snapshots and logs of ZooKeeper, and check that a server starts on the copy')
    .action((from: string, to: string, flags: ImportFlags, command: Command) => {
      const source = existing({ dataDir: from, dataLogDir: flags.dataLogDir });
      return importZk(source, { dataDir: to, dataLogDir: flags.toLogDir }, flags, globalsOf(command), context);
    });
  examples(
    command,
    'import-zk /var/lib/zookeeper ./data',
    'import-zk /var/lib/zookeeper ./data --dry-run',
    'import-zk /data /var/lib/corral --data-log-dir /datalog',
  );
}

async function importZk(
  from: DataDirectories,
  to: DataDirectories,
  { dryRun = false }: ImportFlags,
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  if (!isUnused(to)) throw new UsageError(`the destination ${to.dataDir} is in use: give an empty or new directory`);
  const plan = planImport(from, to);
  const { starts, refused, lastZxid } = plan.diagnosis;
  if (plan.copies.length === 0)
    throw new UsageError(`${from.dataDir} holds no data of ZooKeeper: no version-2 with files`);
  if (!starts) {
    const what = `corral doctor --data-dir ${shellQuote(from.dataDir)} shows the details`;
    throw new ProblemsFound(
      `no server could start on ${from.dataDir}: ${refused?.problem ?? 'it is damaged'}; ${what}`,
    );
  }
  if (missesLogs(from, plan.diagnosis))
    throw new UsageError(
      `${from.dataDir} holds snapshots and no transaction logs: name the dataLogDir of its zoo.cfg with --data-log-dir, ` +
        'or the same directory again if there is none',
    );
  if (!dryRun) {
    const shown = progress(context, 'files', plan.copies.length);
    const copy = runImport(plan, to, shown.count);
    shown.end();
    if (!copy.starts || copy.lastZxid !== lastZxid)
      throw new ProblemsFound(
        `the copy differs from ${from.dataDir}: stop any server that writes to the source, empty ${to.dataDir}, and import again`,
      );
  }
  const value = { from: from.dataDir, to: to.dataDir, files: plan.copies.length, zxid: formatZxid(lastZxid!), dryRun };
  await report(context, globals.output, {
    value,
    rows: plan.copies,
    text: () => lines(plan.copies.map(({ to: file }) => file)),
  });
  context.stderr.write(`${counted(value.files, 'file')}, as of ${value.zxid}${dryRun ? '; nothing was copied' : ''}\n`);
  if (dryRun) return;
  // A standalone server refuses to start on the data of an ensemble member.
  const next = plan.copies.some(({ to: file }) => file.endsWith('currentEpoch'))
    ? `dataDir=${propertyValue(to.dataDir)} in the zoo.cfg of this member; for a standalone server, delete currentEpoch and acceptedEpoch in the copy`
    : `corral server --data-dir ${shellQuote(to.dataDir)}, or dataDir=${propertyValue(to.dataDir)} in zoo.cfg`;
  context.stderr.write(`next: ${next}\n`);
}
