// corral cluster: ensemble status, reconfiguration, leader transfer and quorum repairs.

import type { Command } from 'commander';
import type { Change } from '@corral/doctor';
import { EnsembleConfigError } from '@corral/protocol';
import type { Context } from '../../lib/context.ts';
import { AllUnreachable, ProblemsFound, UsageError } from '../../lib/exit-codes.ts';
import { hex, printJson } from '../../lib/output.ts';
import { parseDuration } from '../../lib/values.ts';
import { examples, lines } from '../../lib/verb.ts';
import { withConnection } from '../../connection/advice.ts';
import type { Advice } from '../../connection/advice.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GuardOverride } from './lift-guard.ts';
import type { RecoverOptions } from './recover.ts';
import type { ReconfigureFlags } from './reconfigure.ts';
import { parseZxid } from '../../lib/data-files.ts';

export function registerCluster(program: Command, context: Context): void {
  const cluster = program.command('cluster').description('show the status of an ensemble, or change its members');
  cluster
    .command('status')
    .description('show members, roles and fault tolerance; works with ZooKeeper too')
    .option(
      '--admin-port <port>',
      'ask the AdminServer on this port[/path] of each host instead of srvr on the client port',
    )
    .action((options: StatusOptions, command: Command) => status(options, command, context));
  registerAdmin(cluster, context);
  registerRepairs(cluster, context);
  changing(cluster.command('add').argument('<server...>', 'server.4=host:2888:3888:participant;2181'))
    .description('add servers, or change the role of members')
    .action((joining: string[], flags: ReconfigureFlags, command: Command) =>
      change(() => ({ kind: 'incremental', joining: commas(joining), leaving: [] }), flags, command, context),
    );
  changing(cluster.command('remove').argument('<id...>', 'ids of members'))
    .description('remove members')
    .action((ids: string[], flags: ReconfigureFlags, command: Command) =>
      change(async () => incremental({ leaving: ids }), flags, command, context),
    );
  changing(cluster.command('reconfig'))
    .description('add and remove servers in one step, or replace the member list')
    .option('--joining <servers>', 'server.N lines, separated by commas')
    .option('--leaving <ids>', 'ids, separated by commas')
    .option('--members <file>', 'a file with all server.N lines, and any group.N and weight.N lines')
    .action((flags: ReconfigFlags, command: Command) =>
      change(() => changeOf(flags, context), flags, command, context),
    );
  examples(
    cluster,
    'cluster status -s zk1,zk2,zk3',
    'cluster decision 0x100000002 --admin zk1:8080',
    'cluster transfer-leader --admin zk1:8080,zk2:8080,zk3:8080 --auth digest:super:password',
    'cluster transfer-leader --to 3',
    "cluster add 'server.4=zk4:2888:3888:participant;2181' --dry-run",
    'cluster remove 4',
    'cluster initialize -s zk1,zk2 --auth digest:super:password',
    'cluster recover -s zk1,zk2,zk3 --dry-run',
    'cluster accept-config 0x200000000 -s localhost:2181',
    "cluster reconfig --leaving 3 --joining 'server.4=zk4:2888:3888;2181'",
  );
}

const adminOption = ['--admin <host:port,...>', 'AdminServers to ask (default: that of each --server)'] as const;

/** Registers the subcommands that need an AdminServer. */
function registerAdmin(cluster: Command, context: Context): void {
  cluster
    .command('decision')
    .argument('<zxid>', 'a hexadecimal number such as 0x100000002')
    .description('show when a write was proposed, acknowledged and committed, and by which servers')
    .option(...adminOption)
    .action((zxid: string, { admin }: AdminFlag, command: Command) => decision(zxid, admin, command, context));
  cluster
    .command('transfer-leader')
    .description('transfer leadership to another server, and wait for the new leader')
    .option('--to <id>', 'the id of the next leader; fails if that member cannot take over')
    .option(...adminOption)
    .action((flags: TransferFlags, command: Command) => transfer(flags, command, context));
}

/** Registers the repairs for running servers without a quorum. `corral doctor` reports which one applies. */
function registerRepairs(cluster: Command, context: Context): void {
  const instead = [adminOption[0], 'AdminServers to ask instead of those of --server'] as const;
  cluster
    .command('initialize')
    .description('start a new ensemble with a majority of empty servers; refused if a reachable member has data')
    .option(...instead)
    .option('-n, --dry-run', 'check that every server can be initialized, and change nothing')
    .action(async ({ admin, dryRun = false }: AdminFlag & { readonly dryRun?: boolean }, command: Command) => {
      const { initialize } = await import('./lift-guard.ts');
      const done = await initialize(admin, dryRun, globalsOf(command));
      if (dryRun)
        return printOverride(done, 'would vote in a new ensemble', { advice: 'nothing was changed' }, command, context);
      const next = { advice: 'no leader yet: run this command on the other waiting voters, until a majority votes' };
      return printOverride(done, 'votes in a new ensemble', next, command, context);
    });
  cluster
    .command('recover')
    .description('restore a quorum with the most recent remaining history, when too many members have no vote')
    .option(...instead)
    .option('--without <ids>', 'members to leave out, separated by commas; what only they have is lost')
    .option('--wait <time>', 'limit for each of reading the data, a restart and the election', '2m')
    .option('-n, --dry-run', 'show the plan and the possible loss, and change nothing')
    .action(async ({ without, wait, ...flags }: RecoverFlags, command: Command) => {
      if (without !== undefined && !/^\d+(,\d+)*$/.test(without))
        throw new UsageError(`--without ${without}: expected server ids such as 4,5`);
      const options = { ...flags, without: without?.split(',').map(Number) ?? [], wait: parseDuration(wait) };
      const { Recovery } = await import('./recover.ts');
      await new Recovery(options, globalsOf(command), context).run();
    });
  cluster
    .command('accept-config')
    .argument('<version>', 'the configuration version, as corral doctor and the log show it, such as 0x200000000')
    .description('let a member accept a newer configuration from a server that it does not know')
    .option(...instead)
    .action(async (version: string, { admin }: AdminFlag, command: Command) => {
      if (!/^0x[0-9a-f]{1,16}$/i.test(version))
        throw new UsageError(`"${version}" is not a version such as 0x200000000`);
      const { acceptConfig } = await import('./lift-guard.ts');
      const done = await acceptConfig(version, admin, globalsOf(command));
      const next = { advice: 'no leader yet: run corral doctor', commands: ['doctor'] };
      await printOverride(done, `has accepted ${version}`, next, command, context);
    });
}

async function printOverride(
  done: GuardOverride,
  what: string,
  next: Advice,
  command: Command,
  context: Context,
): Promise<void> {
  const { output, target } = globalsOf(command);
  if (output !== 'text') return printJson(context, output, done);
  context.stderr.write(lines(done.skipped.map((one) => `skipped ${one}`)));
  const outcome = done.leader === null ? withConnection(next, target) : `server ${done.leader} leads`;
  context.stdout.write(lines([...done.servers.map((id) => `server ${id} ${what}`), outcome]));
}

interface RecoverFlags extends Pick<RecoverOptions, 'admin' | 'dryRun'> {
  readonly without?: string;
  readonly wait: string;
}

interface AdminFlag {
  readonly admin?: string;
}

async function decision(text: string, admin: string | undefined, command: Command, context: Context): Promise<void> {
  const zxid = hex(BigInt(parseZxid(text)));
  const globals = globalsOf(command);
  const { askDecision, decisionText, unheardText } = await import('./decision.ts');
  const found = await askDecision(zxid, admin, globals);
  const { results, best, unheard } = found;
  if (best === null) {
    const cause = (await import('../../admin-client/failures.ts')).allFailedError(results);
    const problem =
      unheard.length === results.length ? 'no AdminServer responded' : `no server has a record of ${zxid}`;
    throw new ProblemsFound(`${problem}\n  ${cause.message.replaceAll('\n', '\n  ')}`, { cause });
  }
  if (globals.output === 'text') context.stdout.write(decisionText(best));
  else await printJson(context, globals.output, { ...best, unheard });
  context.stderr.write(unheardText(found));
}

interface TransferFlags extends AdminFlag {
  readonly to?: string;
}

async function transfer({ admin, to }: TransferFlags, command: Command, context: Context): Promise<void> {
  if (to !== undefined && !/^\d{1,15}$/.test(to)) throw new UsageError(`--to ${to}: expected a server id such as 3`);
  const globals = globalsOf(command);
  const { transferLeader } = await import('./transfer-leader.ts');
  const done = await transferLeader(admin, globals, to === undefined ? undefined : Number(to));
  const how = done.to === done.from ? 'already' : `instead of server ${done.from}, after ${done.ms} ms`;
  if (globals.output === 'text') context.stdout.write(`server ${done.to} leads ${how}\n`);
  else await printJson(context, globals.output, done);
}

const changing = (command: Command): Command =>
  command.option('-n, --dry-run', 'show the quorum before and after, change nothing');

interface StatusOptions {
  readonly adminPort?: string;
}

async function status({ adminPort }: StatusOptions, command: Command, context: Context): Promise<void> {
  const globals = globalsOf(command);
  const { survey } = await import('../../ensemble/status.ts');
  const [, port, commandUrl] = /^(.*?)((?:\/[\w.~-]+)+)?$/s.exec(adminPort ?? '')!;
  const found = await survey(globals, context, {
    adminPort: adminPort === undefined ? undefined : parsePort(port),
    commandUrl,
    queryMs: command.getOptionValueSourceWithGlobals('timeout') === 'cli' ? globals.timeout : undefined,
  });
  if (globals.output === 'text') {
    const { statusText } = await import('./status-text.ts');
    context.stdout.write(statusText(found));
  } else {
    const members = found.members.map(({ absence: _, ...member }) => member);
    await printJson(context, globals.output, { ...found, members });
  }
  if (found.problems.length > 0) {
    const Failure = found.members.every(({ state }) => state === 'unreachable') ? AllUnreachable : ProblemsFound;
    throw new Failure(found.problems.length === 1 ? 'one problem found' : `${found.problems.length} problems found`);
  }
}

function parsePort(text: string): number {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (port >= 1 && port <= 65535) return port;
  throw new UsageError(`"${text}" is not a port number`);
}

interface ReconfigFlags extends ReconfigureFlags {
  readonly joining?: string;
  readonly leaving?: string;
  readonly members?: string;
}

async function changeOf({ joining, leaving, members }: ReconfigFlags, context: Context): Promise<Change> {
  if (members === undefined) {
    if (joining === undefined && leaving === undefined) {
      throw new UsageError('give --joining, --leaving or both, or a whole list with --members');
    }
    return incremental({
      joining: joining === undefined ? [] : [joining],
      leaving: leaving === undefined ? [] : [leaving],
    });
  }
  if (joining !== undefined || leaving !== undefined) {
    throw new UsageError('--members is the whole list: leave out --joining and --leaving');
  }
  const { parseMembersFile } = await import('./change.ts');
  return { kind: 'bulk', members: parseMembersFile(members, await context.readFile(members)) };
}

async function incremental(texts: { joining?: readonly string[]; leaving?: readonly string[] }): Promise<Change> {
  const { parseLeaving } = await import('./change.ts');
  return { kind: 'incremental', joining: commas(texts.joining ?? []), leaving: parseLeaving(texts.leaving ?? []) };
}

const commas = (texts: readonly string[]): string[] =>
  texts.flatMap((text) => text.split(',')).filter((text) => text.trim() !== '');

async function change(
  wanted: () => Change | Promise<Change>,
  flags: ReconfigureFlags,
  command: Command,
  context: Context,
): Promise<void> {
  const { reconfigure } = await import('./reconfigure.ts');
  let parsed: Change;
  try {
    parsed = await wanted();
  } catch (error) {
    if (error instanceof EnsembleConfigError) throw new UsageError(error.message, { cause: error });
    throw error;
  }
  const globals = globalsOf(command);
  await reconfigure(parsed, { ...flags, yes: globals.yes }, globals, context);
}
