import type { Command } from 'commander';
import { explainedErrors, findError } from '@corral/shell/explanations';
import type { Explained } from '@corral/shell/explanations';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { examples, lines } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

export function registerExplain(program: Command, context: Context): void {
  const command = program
    .command('explain')
    .argument('[error]', 'a name such as NoAuth, or a number such as -102')
    .description('explain an error and what to do about it')
    .action(async (name: string | undefined, _options: unknown, command: Command) => {
      const { output } = globalsOf(command);
      if (name === undefined) return listAll(context, output);
      const found = find(name);
      await report(context, output, {
        value: found,
        text: () =>
          lines([
            `${found.name}${found.code === null ? '' : ` (${found.code})`}`,
            `  ${found.meaning}`,
            `  -> ${found.advice}`,
          ]),
      });
    });
  examples(command, 'explain NoAuth', 'explain -- -101', 'explain');
}

function find(text: string): Explained {
  const found = findError(text);
  if (found === undefined) throw new UsageError(`there is no error "${text}"; corral explain lists them`);
  return found;
}

async function listAll(context: Context, output: Parameters<typeof report>[1]): Promise<void> {
  const rows = explainedErrors();
  await report(context, output, {
    value: rows,
    rows,
    text: () => lines(rows.map(({ name, meaning }) => `${name.padEnd(26)} ${meaning}`)),
  });
}
