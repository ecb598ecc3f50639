// Parses the arguments, loads and runs the requested command, and turns any error into a message, advice and an exit
// code.

import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import { adviceOn } from '@corral/shell/explanations';
import { ChildEnded, NotStarted } from './lib/child.ts';
import { commands } from './commands/index.ts';
import type { Context } from './lib/context.ts';
import { AllUnreachable, commandsOf, exitCodeOf, exitCodes, fileProblem } from './lib/exit-codes.ts';
import { outputFormats } from './lib/output.ts';
import { helpFormat } from './lib/overview-help.ts';
import { connectionReminder, withConnection } from './connection/advice.ts';
import { globalsOf } from './connection/with-client.ts';
import { warnOfExpiry } from './connection/own-certificate.ts';
import { resolveTarget } from './connection/target.ts';
import type { Target } from './connection/target.ts';
import { otherName, refuseTakenOptions, separatorHint, unknownCommandHint, zkCliHint } from './lib/usage-hints.ts';
import { parseDuration } from './lib/values.ts';
import { colorsFor } from './lib/verb.ts';
import { printable } from './lib/terminal.ts';
import { fullVersion } from './lib/version.ts';

const defaultTimeoutMs = 10_000;

export async function run(argv: readonly string[], process: Context): Promise<number> {
  const context = printable(process);
  if (argv[0] === '--version' || argv[0] === '-V') {
    context.stdout.write(`${fullVersion}\n`);
    return exitCodes.ok;
  }
  // The zkCli shell parses its own options.
  if (argv[0] === 'cli') {
    return (await import('./commands/zkcli/start.ts')).zkCli(argv.slice(1), context).catch((error: unknown) => {
      context.stderr.write(`corral: ${messageOf(error)}\n`);
      return exitCodeOf(error);
    });
  }
  const program = await makeProgram(argv, context);
  const chosen = { usesAdminPort: false };
  program.hook('preAction', (_, { options }) => {
    chosen.usesAdminPort = options.some(({ long }) => long?.startsWith('--admin'));
  });
  try {
    await program.parseAsync(argv, { from: 'user' });
    return exitCodes.ok;
  } catch (error) {
    // Commander has already printed the message. It also throws for --help, with exit code 0.
    if (error instanceof CommanderError) {
      if (error.exitCode === 0) return exitCodes.ok;
      const hint =
        zkCliHint(argv, program) ??
        (error.code === 'commander.unknownCommand' ? unknownCommandHint(argv, program) : separatorHint(argv, program));
      if (hint !== undefined) context.stderr.write(`${hint}\n`);
      return exitCodes.usage;
    }
    if (error instanceof ChildEnded) return error.exitCode;
    const colors = colorsFor(context.stderr, context, program.opts<{ color: boolean }>().color);
    const { target } = program.opts<{ target?: Target }>();
    const message = messageOf(error);
    context.stderr.write(`${colors.red('corral:')} ${message}\n`);
    const advice = adviceOn(error);
    const general = zkCliHint(argv, program) ?? (advice && withConnection(advice, target));
    const hints = [
      ...connectionReminder({ advice: message, commands: commandsOf(error) }, target),
      ...(chosen.usesAdminPort ? await adminPortHints(error, program) : []),
      general,
      serverHint(error, program),
      contextHint(error, target),
    ];
    for (const hint of hints) if (hint !== undefined) context.stderr.write(`${colors.dim(`        ${hint}`)}\n`);
    return error instanceof NotStarted ? error.exitCode : exitCodeOf(error);
  }
}

/** After a connection error, names the source of an address that is not on the command line. */
function serverHint(error: unknown, program: Command): string | undefined {
  const source = program.opts<{ target?: Target }>().target?.serverSource;
  const isUnreachable = error instanceof AllUnreachable || exitCodeOf(error) === exitCodes.connect;
  return source !== undefined && isUnreachable ? `--server is set by ${source}` : undefined;
}

/** After a denial, names the context that supplied the identity: `context add` changes the default one. */
function contextHint(error: unknown, target: Target | undefined): string | undefined {
  if (target?.context === undefined || exitCodeOf(error) !== exitCodes.auth) return undefined;
  return `this command used the context "${target.context}" (see corral context ls)`;
}

async function adminPortHints(error: unknown, program: Command): Promise<string[]> {
  const { adminAdvice } = await import('./admin-client/advice.ts');
  return error instanceof Error ? adminAdvice(error, globalsOf(program)) : [];
}

/** Removes Commander's spelling suggestion, which would contradict our hint. */
const withoutGuess = (text: string): string => text.replace(/\n\(Did you mean [^\n]*\)/, '');

const messageOf = (error: unknown): string =>
  fileProblem(error) ?? (error instanceof Error ? error.message : String(error));

export async function makeProgram(argv: readonly string[], context: Context): Promise<Command> {
  const program = new Command('corral')
    .description('A coordination service that speaks ZooKeeper’s protocols')
    .exitOverride()
    .configureOutput({
      writeOut: (text) => context.stdout.write(text),
      writeErr: (text) => context.stderr.write(text),
      outputError: (text, write) => {
        const printed = text.replace(/^error:/, 'corral:');
        const isKnown = printed.includes('unknown command') && otherName(argv, program) !== undefined;
        write(isKnown ? withoutGuess(printed) : printed);
      },
    })
    .configureHelp({
      showGlobalOptions: true,
      minWidthToWrap: 20,
      formatHelp: helpFormat(context.stdout.isTTY === true),
    });
  globalOptions(program);
  program.hook('preAction', async (_, action) => {
    refuseTakenOptions(argv, action);
    // Skip credentials for offline commands: `context rm` must work even if a saved password command fails.
    if (neverConnects(action)) return;
    const { context: name, auth } = program.opts<{ context?: string; auth: string[] }>();
    const server =
      program.getOptionValueSource('server') === 'cli' ? program.opts<{ server: string }>().server : undefined;
    const target = await resolveTarget({ server, context: name, auth }, context);
    await warnOfExpiry(target, context);
    program.setOptionValue('target', target);
    program.setOptionValue('server', target.server);
  });
  const named = commands.filter(({ name }) => argv.includes(name));
  // Help and completion need all commands, and so does the error for an unknown one.
  const needsAll = named.length === 0 || argv[0] === 'help' || argv[0] === 'complete';
  for (const row of needsAll ? commands : named) {
    const register = await row.load();
    register(program, context);
    program.commands.find((command) => command.name() === row.name)?.helpGroup(row.group);
  }
  for (const command of program.commands) inherit(command, program);
  program.commandsGroup('Help:').helpCommand(true);
  return program;
}

const offline =
  'context completion cheat explain certs users init health sbom kubernetes log purge import-zk sim'.split(' ');

const neverConnects = (command: Command): boolean =>
  offline.includes(command.name()) ||
  (command.name() === 'doctor' && ['dataDir', 'config'].some((name) => command.getOptionValue(name) !== undefined)) ||
  (command.parent?.name() === 'snapshot' && ['inspect', 'diff'].includes(command.name())) ||
  (command.parent !== null && neverConnects(command.parent));

function globalOptions(program: Command): void {
  const collect = (text: string, before: string[]): string[] => [...before, text];
  program
    .addOption(
      new Option(
        '-s, --server <hosts>',
        'connection string: h1,h2:2181/chroot or zk://user:pw@h1,h2/chroot; zks:// for TLS',
      ).default(undefined, 'the context in use, CORRAL_SERVER, or 127.0.0.1:2181'),
    )
    .option('--context <name>', 'use a connection saved with `corral context add`')
    .option(
      '--auth <scheme:id>',
      'log in: digest:user:password, sasl:user:password or kerberos[:principal[:keytab]] (repeatable)',
      collect,
      [],
    )
    .addOption(new Option('-o, --output <format>', 'output format').choices([...outputFormats]).default('text'))
    .addOption(
      new Option('--timeout <time>', 'for connecting and each request: 5s, 2m')
        .argParser((text) => orInvalid(() => parseDuration(text)))
        .default(defaultTimeoutMs, '10s'),
    )
    .addOption(new Option('-y, --yes', 'skip confirmation prompts').default(false))
    .option('--no-color', 'disable colors (also NO_COLOR)');
}

/** Applies the program's exit and output settings to all subcommands. */
function inherit(command: Command, parent: Command): void {
  command.copyInheritedSettings(parent);
  for (const child of command.commands) inherit(child, command);
}

function orInvalid<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new InvalidArgumentError(error instanceof Error ? error.message : String(error));
  }
}
