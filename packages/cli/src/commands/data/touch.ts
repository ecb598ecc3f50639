import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { hasCode } from '../../lib/exit-codes.ts';
import { printJson, statJson } from '../../lib/output.ts';
import { checkSize, plainWrite } from '../../nodes/request-size.ts';
import { setAt } from '../../nodes/set-at.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';

export function registerTouch(program: Command, context: Context): void {
  const command = program
    .command('touch')
    .argument('<path>')
    .option('-p, --parents', 'create missing parents')
    .description('create a node, or rewrite its data to update its mtime')
    .action(async (path: string, flags: { parents?: boolean }, command: Command) => {
      const globals = globalsOf(command);
      const stat = await withClient(globals, 'one command', (task) => touch(task, path, flags.parents === true));
      if (globals.output !== 'text') await printJson(context, globals.output, { path, stat: statJson(stat) });
    });
  examples(command, 'touch /ready', 'touch -p /a/b/c');
}

/** Rewrites the data with a version check, so that it never reverts a concurrent write. */
async function touch({ client, call }: Task, path: string, parents: boolean) {
  for (;;) {
    try {
      const found = await client.get(path, call);
      const data = found.hasData ? found.data : null;
      await checkSize({ client, call }, plainWrite('setData', path, found.data));
      return await setAt({ client, call }, path, data, found.stat.version);
    } catch (error) {
      if (hasCode(error, 'BadVersion')) continue;
      if (!hasCode(error, 'NoNode')) throw error;
    }
    try {
      return (await client.create(path, '', { ...(parents ? { parents: 'persistent' as const } : {}), ...call })).stat;
    } catch (error) {
      if (!hasCode(error, 'NodeExists')) throw error;
    }
  }
}
