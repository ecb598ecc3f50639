// corral dev: a local server or ensemble. Its data is deleted on exit unless --persist is given.

import { shellQuote } from '@corral/text';
import { Option } from 'commander';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import type { Playground } from './playground.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { decodePem } from '../../lib/user-input.ts';
import { parseCount } from '../../lib/values.ts';
import { aborted, colorsFor, examples } from '../../lib/verb.ts';
import type { Colors } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

interface DevFlags {
  readonly nodes: string;
  readonly port: string;
  readonly basePort: string;
  readonly commandName: string;
  readonly seed?: string;
  readonly persist?: string;
  readonly console?: string;
  readonly tls?: boolean;
}

export function registerDev(program: Command, context: Context): void {
  const command = program
    .command('dev')
    .option('--nodes <n>', 'number of servers, 1 to 9', '1')
    .option('--port <port>', 'client port of a single server; if in use, the next free one', '2181')
    .option('--seed <file>', 'an export file to load at startup')
    .option('--persist <dir>', 'keep the data in this directory instead of deleting it on exit')
    .option('--base-port <port>', 'first client port of an ensemble with --persist', '2181')
    .addOption(
      new Option('--console <mode>', 'console.mode of an ensemble with --persist').choices(['off', 'read', 'write']),
    )
    .option('--tls', 'require TLS, with a temporary certificate')
    .addOption(
      new Option('--command-name <name>', 'the command name to use in the printed examples')
        .default('corral')
        .hideHelp(),
    )
    .description('start a local server or ensemble for development')
    .action(async (flags: DevFlags, command: Command) => {
      const nodes = parseCount(flags.nodes);
      if (nodes < 1 || nodes > 9) throw new UsageError('--nodes must be from 1 to 9');
      if (nodes > 1 && command.getOptionValueSource('port') === 'cli')
        throw new UsageError(
          '--port is for one server: the servers of an ensemble use free ports, or --base-port with --persist',
        );
      const persist = nodes > 1 ? flags.persist : undefined;
      if (persist === undefined && command.getOptionValueSource('basePort') === 'cli')
        throw new UsageError('--base-port is for an ensemble with --persist');
      if (persist === undefined && (flags.console ?? 'write') !== 'write')
        throw new UsageError(`--console ${flags.console} is for an ensemble with --persist and --nodes above 1`);
      // Install the signal handlers now, so that Ctrl-C shuts down cleanly and removes the temporary directory.
      const signal = context.interrupted();
      const playground = await start(nodes, flags, context);
      try {
        if (flags.seed !== undefined) await seed(playground, flags.seed, context);
        if (signal.aborted) return;
        greet(playground, flags, context, colorsFor(context.stdout, context, globalsOf(command).color));
        const { readKeys, supervise } = await import('./keys.ts');
        if (persist !== undefined) await supervise(playground, context);
        else if (context.terminal === undefined || nodes === 1) await aborted(signal);
        else await readKeys(playground, context.terminal, context);
      } finally {
        await playground.stop();
      }
    });
  examples(command, 'dev', 'dev --nodes 3', 'dev --seed data.yaml', 'dev --persist ./data');
}

async function start(nodes: number, flags: DevFlags, context: Context): Promise<Playground> {
  const { persist, commandName, tls = false } = flags;
  if (nodes === 1 || persist === undefined)
    return (await import('./playground.ts')).startPlayground({
      nodes,
      port: parseCount(flags.port),
      persist,
      tls,
    });
  if (tls) throw new UsageError('an ensemble takes --tls or --persist, not both');
  const { startPersistent } = await import('./persistent.ts');
  const basePort = Number(flags.basePort);
  return startPersistent({ nodes, persist, basePort, consoleMode: flags.console, commandName }, context);
}

function greet(
  { connectString, adminUrls, consoleUrls, caFile }: Playground,
  { persist, commandName }: DevFlags,
  { stdout, stderr, terminal }: Context,
  { bold }: Colors,
): void {
  const nodes = consoleUrls.length;
  const ensembleDir = nodes > 1 ? persist : undefined;
  stdout.write(`${connectString}\n`);
  stderr.write(`${bold('console')} ${consoleUrls.join('\n        ')}\n`);
  stderr.write(`${bold('admin')}   ${adminUrls.join()}\n`);
  if (caFile !== undefined) stderr.write(`${bold('trust')}   export NODE_EXTRA_CA_CERTS=${shellQuote(caFile)}\n`);
  stderr.write(`${bold('try')}     ${commandName} -s ${connectString} tree /\n`);
  stderr.write(`        ${commandName} cli -server ${connectString}\n`);
  stderr.write(`        ${commandName} -s ${connectString} history / -r --admin ${adminUrls[0]}\n`);
  if (ensembleDir !== undefined) {
    stderr.write(`        ${commandName} -s ${connectString} create /hello world\n`);
    stderr.write(`        ${commandName} -s ${connectString} trace /hello --admin ${adminUrls.join()}\n`);
    stderr.write(`${bold('data')}    ${ensembleDir}/1 to ${ensembleDir}/${nodes}, each with its server.log\n`);
  }
  if (nodes > 1 && nodes % 2 === 0)
    stderr.write(`${bold('note')}    ${nodes} servers survive no more failures than ${nodes - 1}\n`);
  if (ensembleDir !== undefined)
    stderr.write(`${bold('keys')}    k 2 kill server 2 (kill -9)   r 2 restart it   q quit; then Enter\n`);
  else if (nodes > 1 && terminal !== undefined)
    stderr.write(
      `${bold('keys')}    k1 kill server 1   r1 restart it   p1 cut it off   h heal   s status   q quit; then Enter\n`,
    );
  else stderr.write('Press Ctrl-C to stop\n');
}

async function seed({ connectString, caFile }: Playground, file: string, context: Context): Promise<void> {
  const [{ connect }, { writable }, { readExportFile }, { planCopy }, { writePlan }] = await Promise.all([
    import('@corral/client'),
    import('../../nodes/masked-acl.ts'),
    import('../../transfer/export-format.ts'),
    import('../../transfer/copy.ts'),
    import('../../transfer/write-plan.ts'),
  ]);
  const { checkPlan } = await import('../../transfer/check-plan.ts');
  const nodes = writable((await readExportFile(file, context)).nodes, '/', { acl: true });
  const client = await connect(
    connectString,
    caFile === undefined ? {} : { tls: { ca: decodePem(await context.readFile(caFile)) } },
  );
  const signal = context.interrupted();
  try {
    // Create only missing nodes, so that changes made in an earlier --persist run are kept.
    const task = { client, call: { signal } };
    const { plan, changes } = await planCopy(task, { nodes, to: '/', existing: { only: 'existence' }, counters: true });
    await writePlan(task, await checkPlan(task, plan, {}), context);
    context.stderr.write(`${changes.length} nodes loaded from ${file}\n`);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    await client.close();
  }
}
