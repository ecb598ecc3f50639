import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { hasCode } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { descendants } from '../../nodes/walk.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';

export function registerCount(program: Command, context: Context): void {
  const command = program
    .command('count')
    .argument('[path]', 'root of the subtree', '/')
    .description('count the descendants of a node')
    .action(async (path: string, _options: unknown, command: Command) => {
      const globals = globalsOf(command);
      const count = await withClient(globals, 'one command', (task) => countBelow(task, path));
      await report(context, globals.output, { value: { path, count }, text: () => `${count}\n` });
    });
  examples(command, 'count /', 'count /queue');
}

/** Servers before 3.6 lack getAllChildrenNumber, so this falls back to walking the tree. */
async function countBelow({ client, call }: Task, path: string): Promise<number> {
  try {
    return await client.countDescendants(path, call);
  } catch (error) {
    if (!hasCode(error, 'Unimplemented')) throw error;
  }
  const found: string[] = [];
  for await (const below of descendants(client, path, call)) found.push(below);
  return found.length;
}
