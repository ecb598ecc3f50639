// corral doctor: diagnoses a running ensemble, a configuration or a data directory, and repairs data directories.

import type { Command } from 'commander';
import {
  describeDiagnosis,
  diagnose,
  historyFindings,
  repair,
  restoreVote,
  spaceFindings,
  tidyUp,
  treeFindings,
  voteFindings,
} from '@corral/doctor';
import type { DataDirectories } from '@corral/doctor';
import type { Context } from '../../lib/context.ts';
import { reviewFile } from './configuration.ts';
import { CodedError, ProblemsFound, UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import type { OutputFormat } from '../../lib/output.ts';
import { colorsFor, examples, lines } from '../../lib/verb.ts';
import { withConnection } from '../../connection/advice.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { existing, missesLogs } from '../../lib/data-files.ts';

interface DoctorOptions {
  readonly runStartFiles?: boolean;
  readonly config?: string;
  readonly dataDir?: string;
  readonly dataLogDir?: string;
  readonly fix?: boolean;
  readonly dryRun?: boolean;
  readonly repair?: boolean;
  readonly restoreVote?: boolean;
  readonly admin?: string;
  readonly json?: boolean;
}

export function registerDoctor(program: Command, context: Context): void {
  const command = program
    .command('doctor')
    .description('diagnose an ensemble, a configuration or a data directory')
    .option('--config <file>', 'report which settings of a zoo.cfg are used, ignored or rejected')
    .option('--run-start-files', "with --config: execute ZooKeeper's start files, such as java.env, in bash")
    .option('--data-dir <dir>', 'the dataDir of a stopped server')
    .option('--data-log-dir <dir>', 'the dataLogDir, when it is another directory')
    .option('--fix', 'delete temporary files left by interrupted writes; loses no data')
    .option('-n, --dry-run', 'with --fix, --repair or --restore-vote: print what would be done')
    .option('--repair', 'move damaged files to a quarantine directory, and report the lost transactions')
    .option(
      '--restore-vote',
      'let a member vote with its remaining data when the intact members form no quorum; may lose writes',
    )
    .option(
      '--admin <host:port,...>',
      'query these AdminServers instead of the client ports for why there is no quorum',
    )
    .option('--json', 'print the findings as JSON')
    .action((options: DoctorOptions, command: Command) => {
      const { dataDir, config } = options;
      if (config !== undefined && dataDir !== undefined)
        throw new UsageError('--config and --data-dir cannot be combined: run corral doctor once with each');
      if (options.restoreVote === true && dataDir === undefined)
        throw new UsageError('--restore-vote needs --data-dir with the dataDir of a stopped server');
      if (config !== undefined) return reviewAndPrint(config, options, outputOf(options, command), context);
      if (dataDir !== undefined) return doctor({ ...options, dataDir }, outputOf(options, command), context);
      const needy = options.repair === true ? '--repair' : options.fix === true ? '--fix' : undefined;
      if (needy !== undefined) throw new UsageError(`${needy} needs --data-dir with the dataDir of a stopped server`);
      return live(globalsOf(command), options.admin, context);
    });
  examples(
    command,
    'doctor',
    'doctor -s zk1:2181,zk2:2181,zk3:2181',
    'doctor --config /etc/zookeeper/conf/zoo.cfg',
    'doctor --data-dir /var/lib/zookeeper',
    'doctor --data-dir /var/lib/zookeeper --fix --dry-run',
    'doctor --data-dir /var/lib/zookeeper --repair --dry-run',
    'doctor --data-dir /var/lib/zookeeper --repair',
    'doctor --data-dir /var/lib/zookeeper --restore-vote --dry-run',
  );
}

async function live(globals: GlobalOptions, admin: string | undefined, context: Context): Promise<void> {
  const { examineLive } = await import('./examine.ts');
  const { linesOf, rowsOf } = await import('./rows.ts');
  const { diagnoseLive } = await import('@corral/doctor');
  const facts = await examineLive(globals, admin, context);
  const checked = diagnoseLive(facts).map((check) => ({
    ...check,
    findings: check.findings.map((one) =>
      one.advice === undefined
        ? one
        : { ...one, advice: withConnection({ ...one, advice: one.advice }, globals.target) },
    ),
  }));
  const rows = rowsOf(checked);
  const text = (): string => lines(linesOf(checked, colorsFor(context.stdout, context, globals.color)));
  await report(context, globals.output, { value: rows, rows, text });
  if (facts.tree === null) throw new CodedError('ConnectFailed', facts.obstacles.length > 0 ? noQuorum : noneServing);
  failOn(rows);
}

const noQuorum = 'no server serves clients: those that run form no quorum; follow the advice above';
const noneServing = 'no server serves clients: start those that are down; a majority has to be up';

const words = { ok: 'ok     ', note: 'note   ', problem: 'PROBLEM' } as const;

async function reviewAndPrint(
  file: string,
  options: DoctorOptions,
  output: OutputFormat,
  context: Context,
): Promise<void> {
  const found = await reviewFile(file, options, context);
  const text = (): string => lines(found.map((one) => `${words[one.level]}  ${one.text}`));
  await report(context, output, { value: found, rows: found, text });
  failOn(found);
}

function failOn(found: readonly { readonly level: string }[]): void {
  const problems = found.filter(({ level }) => level === 'problem').length;
  if (problems > 0) throw new ProblemsFound(problems === 1 ? 'one problem found' : `${problems} problems found`);
}

type OnDirectory = DoctorOptions & { readonly dataDir: string };

/** `--json` is like `-o json`, but prints one line. */
const outputOf = ({ json }: DoctorOptions, command: Command): OutputFormat =>
  json === true ? 'ndjson' : globalsOf(command).output;

function doctor(options: OnDirectory, output: OutputFormat, context: Context): Promise<void> {
  const directories = existing({ dataDir: options.dataDir, dataLogDir: options.dataLogDir });
  const dryRun = options.dryRun === true;
  if (options.restoreVote === true) return repairAndPrint(restoreVote, directories, dryRun, output, context);
  if (options.repair === true) return repairAndPrint(repair, directories, dryRun, output, context);
  if (options.fix === true) return fixAndPrint(directories, dryRun, output, context);
  if (dryRun) throw new UsageError('--dry-run needs --fix or --repair; without them nothing is changed');
  return examine(directories, output, context);
}

/** Implements --fix, which deletes only leftover files. Repairs that can lose data need --repair. */
async function fixAndPrint(
  directories: DataDirectories,
  dryRun: boolean,
  output: OutputFormat,
  context: Context,
): Promise<void> {
  const files = await tidyUp(directories, { dryRun });
  if (output === 'text')
    context.stdout.write(lines(files.map((file) => `${dryRun ? 'would delete' : 'deleted'} ${file}`)));
  await examine(directories, output, context);
}

async function examine(directories: DataDirectories, output: OutputFormat, context: Context): Promise<void> {
  const ofFiles = diagnose(directories);
  const diagnosis = {
    ...ofFiles,
    findings: [
      ...ofFiles.findings,
      ...(await historyFindings(ofFiles)),
      ...(await spaceFindings(ofFiles)),
      ...treeFindings(ofFiles),
      ...voteFindings(directories),
    ],
  };
  await report(context, output, { value: diagnosis, text: () => `${describeDiagnosis(diagnosis)}\n` });
  if (missesLogs(directories, diagnosis))
    context.stderr.write('there are no transaction logs here: is there a dataLogDir? name it with --data-log-dir\n');
  failOn(diagnosis.findings);
}

async function repairAndPrint(
  how: typeof repair,
  directories: DataDirectories,
  dryRun: boolean,
  output: OutputFormat,
  context: Context,
): Promise<void> {
  const stamp = new Date().toISOString().replaceAll(/[:.]/g, '-');
  const result = await how(directories, stamp, { dryRun });
  const needless = how === restoreVote ? 'This member can already vote.' : 'The directory needs no repair.';
  const why = result.diagnosis.starts ? needless : 'The server could not start afterwards; see the errors below.';
  const done =
    result.actions.length > 0
      ? result.actions
      : [`${dryRun ? 'There is nothing to do.' : 'Nothing was changed.'} ${why}`];
  const lost = result.losses.map((loss) => `${dryRun ? 'WOULD BE LOST' : 'LOST    '} ${loss}`);
  const after = dryRun && result.losses.length > 0 ? ['', 'Afterwards:'] : [''];
  const text = (): string => `${lines([...done, ...lost, ...after])}${describeDiagnosis(result.diagnosis)}\n`;
  await report(context, output, { value: result, text });
  if (!result.diagnosis.starts) throw new ProblemsFound('the directory cannot be repaired; nothing was changed');
}
