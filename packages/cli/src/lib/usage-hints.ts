// Hints for a command line that was written for zkCli, or that mixes corral's options with those of another command.

import type { Command } from 'commander';
import { UsageError } from './exit-codes.ts';

/** Maps zkCli command names to the equivalent corral commands, for hints. */
const zkCliEquivalents = new Map(
  Object.entries({
    addWatch: 'watch -R',
    addauth: 'context add',
    config: 'cluster status',
    delete: 'rm',
    deleteall: 'rm -r',
    delquota: 'quota rm',
    getAcl: 'acl get',
    getAllChildrenNumber: 'count',
    getEphemerals: 'ephemerals',
    listquota: 'quota get',
    reconfig: 'cluster reconfig',
    setAcl: 'acl set',
    setquota: 'quota set',
    whoami: 'context ls',
  }),
);

export function unknownCommandHint(argv: readonly string[], program: Command): string {
  const group = program.commands.find((command) => command.commands.length > 0 && argv.includes(command.name()));
  if (group !== undefined && argv.indexOf(group.name()) === 0)
    return `corral ${group.name()} --help lists its commands`;
  return otherName(argv, program) ?? 'corral --help lists the commands';
}

/** Common wrong guesses for command names. */
const commonGuesses = new Map(
  Object.entries({
    metrics: 'mntr',
    put: 'set, or corral create for a new node',
    start: 'server',
  }),
);

/** A hint for an unknown command that exists under another name or as a subcommand. */
export function otherName(argv: readonly string[], program: Command): string | undefined {
  const name = argv.find((word) => zkCliEquivalents.has(word));
  if (name !== undefined)
    return `use corral ${zkCliEquivalents.get(name)}, or corral cli ${name} for the zkCli command`;
  const meant = commonGuesses.get(argv[0]);
  if (meant !== undefined) return `use corral ${meant}`;
  const inGroups = program.commands.flatMap((group) =>
    group.commands.filter((command) => command.name() === argv[0]).map(() => `corral ${group.name()} ${argv[0]}`),
  );
  return inGroups.length === 0 ? undefined : `use ${inGroups.join(' or ')}`;
}

const statOrWatch = { s: 'corral stat', w: 'corral watch' };

/** For the commands that zkCli has too: what replaces each of its flags. */
const zkCliFlags = new Map<string, Readonly<Record<string, string>>>(
  Object.entries({
    create: {
      s: '-m persistentSequential or -m ephemeralSequential',
      e: '-m ephemeral',
      c: '-m container',
      t: '-m ttl --ttl',
    },
    get: { ...statOrWatch, b: 'a pipe to base64', x: 'a pipe to xxd' },
    ls: statOrWatch,
    set: { s: 'corral stat', v: '--version', b: 'a pipe from base64 -d, with - as the data' },
    stat: { w: 'corral watch' },
  }),
);

const zkCliOptions = new Map(
  Object.entries({
    '-server': '--server',
    '-timeout': '--timeout',
    '-waitforconnection': '--timeout',
    '-client-configuration': 'corral context add --client-configuration',
  }),
);

/** A hint for a failed command line that has a flag of zkCli. */
export function zkCliHint(argv: readonly string[], program: Command): string | undefined {
  if (runsCommand(program)) return undefined;
  const words = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  // The parser has no arguments yet if -s lacks its value.
  const name = program.args.at(0) ?? words[0];
  const flags = zkCliFlags.get(name) ?? {};
  for (const [at, word] of words.entries()) {
    if (zkCliOptions.has(word)) return `for zkCli's ${word}, use ${zkCliOptions.get(word)}, or corral cli ${word}`;
    const isServer = word === '-s' && /^[^/-]/.test(words.at(at + 1) ?? '');
    const letters = /^-([a-z]+)$/.exec(word)?.[1].split('');
    if (isServer || letters?.every((letter) => Object.hasOwn(flags, letter)) !== true) continue;
    const letter = letters.includes('s') ? 's' : letters[0];
    const clash = letter === 's' ? 'here -s means --server; ' : '';
    return `${clash}for zkCli's -${letter}, use ${flags[letter]}, or corral cli ${name} ${word}`;
  }
  return undefined;
}

/** True if the chosen subcommand runs a command of the user, as `lock` does. */
function runsCommand(command: Command): boolean {
  const chosen = command.commands.find((one) => one.name() === command.args[0]);
  if (chosen !== undefined) return runsCommand(chosen);
  const last = command.registeredArguments.at(-1);
  return last?.name() === 'command' && last.variadic;
}

const separatorAdvice = 'to pass options to the command, put -- before it';

/** A hint for an option that the parser has refused, and that may belong to the user's command. */
export const separatorHint = (argv: readonly string[], program: Command): string | undefined =>
  runsCommand(program) && !argv.includes('--') ? separatorAdvice : undefined;

/** Throws if the parser has taken words out of the user's command: an option there may be meant for either program. */
export function refuseTakenOptions(argv: readonly string[], action: Command): void {
  if (!runsCommand(action)) return;
  const words = action.processedArgs.at(-1) as readonly string[];
  if (words.every((word, at) => word === argv.at(at - words.length))) return;
  throw new UsageError(
    `the options after ${words[0]} may be its own or corral's: put corral's first; ${separatorAdvice}`,
  );
}
