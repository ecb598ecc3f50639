// corral migrate plan | status | check: options and help. verbs.ts is loaded when one runs.

import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import type { Options } from './verbs.ts';
import { examples } from '../../lib/verb.ts';

export function registerMigrate(program: Command, context: Context): void {
  const migrate = program
    .command('migrate')
    .description('migrate a running ensemble from ZooKeeper to Corral, or back');
  const verb = (name: string, description: string): Command =>
    migrate
      .command(name)
      .description(description)
      .option('--back', 'migrate from Corral back to ZooKeeper')
      .option('--expire-sessions', 'with --back: accept that sessions which began at Corral expire')
      .option('--admin <host:port,...>', 'AdminServers of the members (default: port 8080 of each)');
  const load = () => import('./verbs.ts');
  verb('plan', 'compare the settings, list the clients, and print the steps for each member').action(
    async (_: unknown, command: Command) => (await load()).plan(command.optsWithGlobals<Options>(), context),
  );
  verb('status', 'show which software each member runs, and which member is next').action(
    async (_: unknown, command: Command) => (await load()).status(command.optsWithGlobals<Options>(), context),
  );
  verb('check', 'succeed only if the next member may be stopped now, or if all are migrated and healthy')
    .argument('[id]', 'fail unless this member is the next one to migrate')
    .option('--config <file>', 'also check the zoo.cfg of this machine and its files')
    .option('--run-start-files', "with --config: execute ZooKeeper's start files, such as java.env, in bash")
    .option('--wait <time>', 'wait up to this long for the step to become safe: 30s, 5m')
    .action(async (id: string | undefined, _: unknown, command: Command) =>
      (await load()).check(id, command.optsWithGlobals<Options>(), context),
    );
  examples(
    migrate,
    'migrate plan -s zk1,zk2,zk3',
    'migrate plan --back -s zk1,zk2,zk3',
    'migrate status -s zk1,zk2,zk3',
    'migrate check 2 --wait 5m -s zk1,zk2,zk3',
  );
}
