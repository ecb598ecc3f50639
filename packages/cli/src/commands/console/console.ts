// corral console: the web console for an ensemble of Apache ZooKeeper or Corral.

import type { Command } from 'commander';
import { globalsOf } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { examples } from '../../lib/verb.ts';
import type { ConsoleFlags } from './serve.ts';

const integer = (flag: string, min: number, max: number) => (text: string) => {
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw new UsageError(`${flag} must be an integer from ${min} to ${max}, not "${text}"`);
};

export function registerConsole(program: Command, context: Context): void {
  const command = program
    .command('console')
    .description('serve the web console for any ZooKeeper or Corral ensemble, on loopback')
    .summary('serve the web console for any ZooKeeper or Corral ensemble')
    .option('--write', 'allow changes to this cluster; other contexts stay read-only')
    .option('--port <port>', 'HTTP port (default: 8181, or a free one if that is taken)', integer('--port', 0, 65_535))
    .option(
      '--scan-rate <requests>',
      'requests per second for all scans of a cluster',
      integer('--scan-rate', 1, 1e6),
      2000,
    )
    .option(
      '--data-dir <dir>',
      "a member's dataDir or a copy of it, for a history without ACL checks (default: ask the members)",
    )
    .option('--data-log-dir <dir>', 'its dataLogDir, if that is separate')
    .action(async (flags: ConsoleFlags) => {
      await (await import('./serve.ts')).serve({ flags, globals: globalsOf(command), context });
    });
  examples(
    command,
    'console',
    'console --context prod --write',
    'console -s zk1,zk2,zk3 --data-dir /var/lib/zookeeper',
  );
}
