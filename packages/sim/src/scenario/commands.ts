// The table of scenario commands, and the lookup of a statement's command.

import { exactly } from './command.ts';
import type { Command, Words } from './command.ts';
import { clientCommands } from './commands-clients.ts';
import { recipeCommands } from './commands-recipes.ts';
import { diskCommands, networkCommands, serverCommands } from './commands-servers.ts';
import { waitCommands } from './commands-waits.ts';
import { expectCommands } from './expect.ts';
import { rogueCommands } from './rogue.ts';
import { ScenarioError } from './script.ts';
import type { Stage } from './stage.ts';

/** The `step` command, which can stop a run after any event, even in the middle of another statement. */
const step: Command = {
  usage: 'step 20: runs 20 events | step 20 of settle: runs the first 20 events of a statement',
  pattern: exactly('step (?<events>[1-9][0-9]*)( of (?<begun>(?!step ).+))?'),
  act: (stage, { events, begun }) =>
    stage.interrupt(Number(events), () => {
      if (begun === undefined) while (stage.cluster.step());
      else execute(stage, begun);
    }),
};

const commands: readonly Command[] = [
  ...serverCommands,
  ...diskCommands,
  ...networkCommands,
  ...clientCommands,
  ...waitCommands,
  step,
  ...expectCommands,
  ...recipeCommands,
  ...rogueCommands,
];

/** The usage line of each command. */
export const usages: readonly string[] = commands.map(({ usage }) => usage);

const verbOf = (text: string): string => /^[a-z]+/.exec(text)?.[0] ?? text;

export function commandOf(text: string, line: number): { readonly command: Command; readonly words: Words } {
  for (const command of commands) {
    const match = command.pattern.exec(text);
    if (match === null) continue;
    const words: Words = match.groups ?? {};
    const problem = command.check?.(words);
    if (problem !== undefined) throw new ScenarioError(line, `"${text}": ${problem}`);
    if (words.begun !== undefined) commandOf(words.begun, line);
    return { command, words };
  }
  if (verbOf(text) === 'boot')
    throw new ScenarioError(
      line,
      'the servers are booted already; to change them, begin again with --play "boot A B C D E"',
    );
  const meant = commands.filter(({ usage }) => usage.split(' | ').some((form) => verbOf(form) === verbOf(text)));
  if (meant.length > 0) {
    const forms = meant.map(({ usage }) => `\n  ${usage}`).join('');
    throw new ScenarioError(line, `"${text}" is not understood; write${forms}`);
  }
  const verbs = new Set(commands.flatMap(({ usage }) => usage.split(' | ').map(verbOf)));
  throw new ScenarioError(
    line,
    `there is no command "${verbOf(text)}"; there are boot, ${[...verbs].sort().join(', ')}`,
  );
}

/** Runs one statement. Throws Unmet or a Violation if it fails. */
export function execute(stage: Stage, text: string): void {
  const { command, words } = commandOf(text, 0);
  command.act(stage, words);
}
