// The help entry of `corral cli`. run.ts dispatches the command to start.ts.

import type { Command } from 'commander';
import { examples } from '../../lib/verb.ts';

export function registerCli(program: Command): void {
  const command = program
    .command('cli')
    .argument('[options and command...]', '-server host:port, -timeout ms, -r, and a command of zkCli')
    .description('an interactive shell with the commands, output and exit codes of zkCli')
    .action(() => program.error('cli must be the first word: corral cli ...'));
  examples(
    command,
    'cli',
    'cli -server zk1:2181,zk2:2181/app',
    'cli -server zk1:2181 ls -R /app',
    'cli -server zk1:2181 < script',
  );
}
