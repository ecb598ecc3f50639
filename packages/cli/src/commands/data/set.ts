import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { printJson, statJson } from '../../lib/output.ts';
import { checkSize, plainWrite } from '../../nodes/request-size.ts';
import { parseVersion, readData } from '../../lib/values.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';

export function registerSet(program: Command, context: Context): void {
  const setting = program
    .command('set')
    .argument('<path>')
    .argument('<data>', 'the data, - for standard input, @file for a file, @@x for @x')
    .option('--version <n|any>', 'only if the node has this version', 'any')
    .description('replace the data of a node')
    .action(async (path: string, argument: string, options: { version: string }, command: Command) => {
      const globals = globalsOf(command);
      const version = parseVersion(options.version);
      const data = await readData(argument, context);
      const stat = await withClient(globals, 'one command', async ({ client, call }) => {
        // The path is a literal rather than an import, so that an ordinary set does not load @corral/core.
        const isRules = client.fullPath(path) === '/zookeeper/access';
        const checked = isRules ? (await import('../../nodes/access-rules.ts')).checkedRules(data) : data;
        await checkSize({ client, call }, plainWrite('setData', path, checked));
        return client.set(path, checked, { version, ...call });
      });
      if (globals.output === 'text') context.stderr.write(`${path} has version ${stat.version} now\n`);
      else await printJson(context, globals.output, { path, stat: statJson(stat) });
    });
  examples(setting, 'set /config on', 'set /config @config.json --version 3', 'set /config - < config.json');
}
