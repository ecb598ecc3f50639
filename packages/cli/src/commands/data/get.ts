import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { dataJson, printJson, statJson } from '../../lib/output.ts';
import { examples } from '../../lib/verb.ts';
import { addAtOptions, withTree } from '../history/options.ts';
import { globalsOf } from '../../connection/with-client.ts';

export function registerGet(program: Command, context: Context): void {
  const getting = program
    .command('get')
    .argument('<path>')
    .description('print the data of a node')
    .action(async (path: string, _options: unknown, command: Command) => {
      const globals = globalsOf(command);
      const found = await withTree(command, context, { path, depth: 0 }, ({ client, call }) => client.get(path, call));
      if (globals.output !== 'text') {
        await printJson(context, globals.output, { path, ...dataJson(found), stat: statJson(found.stat) });
        return;
      }
      context.stdout.write(found.data);
      // Add a newline before the prompt on a terminal. Piped data stays byte-exact.
      if (context.stdout.isTTY === true && found.data.at(-1) !== 10) context.stdout.write('\n');
    });
  examples(
    addAtOptions(getting),
    'get /config',
    'get /config > config.json',
    'get /config -o json',
    'get /config --at 10m',
  );
}
