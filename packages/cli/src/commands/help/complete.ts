// corral complete -- <words>: the back end of the completion scripts. The last word is the one being typed.

import type { Command, Option } from 'commander';
import { explanations } from '@corral/shell/explanations';
import type { Context } from '../../lib/context.ts';
import { readContexts } from '../../connection/contexts.ts';
import { resolveTarget } from '../../connection/target.ts';
import { isPlain } from '../../lib/terminal.ts';
import { joined } from '../../nodes/walk.ts';
import { lines } from '../../lib/verb.ts';
import { withClient } from '../../connection/with-client.ts';

/** Timeout for fetching path completions; short, to keep Tab responsive. */
const queryMs = 1000;

export function registerComplete(program: Command, context: Context): void {
  program
    .command('complete', { hidden: true })
    .argument('[words...]')
    .action(async (words: string[]) => {
      // Written as bytes, so that names reach the shell unescaped. Names with control characters are dropped.
      const found = (await candidates(program, words, context)).filter(isPlain);
      context.stdout.write(Buffer.from(lines(found)));
    });
}

async function candidates(program: Command, words: readonly string[], context: Context): Promise<string[]> {
  const word = words.at(-1) ?? '';
  const before = words.slice(0, -1);
  const { command, names } = commandOf(program, before);
  const options = [...command.options, ...program.options];
  const starting = (found: readonly string[]): string[] => found.filter((one) => one.startsWith(word)).toSorted();
  const open = options.find((option) => (option.required || option.optional) && isFlag(option, before.at(-1)));
  if (open !== undefined) return starting(await valuesOf(open, context));
  if (word.startsWith('-')) return starting(options.flatMap(({ long }) => long ?? []));
  if (names.length > 0) return starting(names);
  if (command.parent?.name() === 'context') return starting(Object.keys((await readContexts(context)).contexts));
  if (command.name() === 'explain') return starting(Object.keys(explanations));
  const choices = command.registeredArguments[0]?.argChoices;
  if (choices !== undefined) return starting(choices);
  return word.startsWith('/') || word === '' ? starting(await paths(word, before, context)) : [];
}

const isFlag = ({ long, short }: Option, word: string | undefined): boolean =>
  word !== undefined && (word === long || word === short);

/** The command that the preceding words select, and the names of its subcommands. */
function commandOf(program: Command, before: readonly string[]): { command: Command; names: string[] } {
  let command = program;
  for (const word of before) {
    command = command.commands.find((one) => one.name() === word) ?? command;
  }
  const shown = command.createHelp().visibleCommands(command);
  return { command, names: shown.map((one) => one.name()).filter((name) => name !== 'help') };
}

async function valuesOf(option: Option, context: Context): Promise<readonly string[]> {
  if (option.long === '--context') return Object.keys((await readContexts(context)).contexts);
  return option.argChoices ?? [];
}

/** Completes a node path. Empty if the server is unreachable. */
async function paths(word: string, before: readonly string[], context: Context): Promise<string[]> {
  const optionValue = (...names: string[]): string | undefined => {
    const at = before.findIndex((one) => names.includes(one));
    return at < 0 ? undefined : before[at + 1];
  };
  const asked = { server: optionValue('-s', '--server'), context: optionValue('--context'), auth: [] };
  const parent = word.slice(0, word.lastIndexOf('/')) || '/';
  try {
    const target = await resolveTarget(asked, context);
    return await withClient({ target, timeout: queryMs }, 'one command', async ({ client, call }) => {
      const { children } = await client.children(parent, call);
      return children.map((name) => joined(parent, name));
    });
  } catch {
    // Offer no completions on failure: an error message would garble the line being typed.
    return [];
  }
}
