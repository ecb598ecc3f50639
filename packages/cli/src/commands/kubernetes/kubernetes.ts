// corral kubernetes start | scale: entry points for the Helm chart, whose image has no shell.

import type { Command } from 'commander';
import { ChildEnded } from '../../lib/child.ts';
import type { Context } from '../../lib/context.ts';
import type { StartFlags } from './start.ts';
import { parseDuration } from '../../lib/values.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

interface ScaleFlags {
  readonly config: string;
  readonly downOnly?: boolean;
  readonly wait: string;
}

const configOption = ['--config <dir>', 'the mounted ConfigMap and Secrets of the chart', '/etc/corral'] as const;

export function registerKubernetes(program: Command, context: Context): void {
  const kubernetes = program.command('kubernetes').description('start and scale the pods of the Helm chart');
  kubernetes
    .command('start')
    .argument('<pod>', 'the name of this pod, which determines its server id')
    .description('prepare the volume of a pod and run its server')
    .option(...configOption)
    .option('--ip <address>', 'the pod IP; if it is IPv6, the HTTP ports listen on IPv6 too')
    .option('--data-dir <dir>', 'a directory on the volume of the pod', '/data/data')
    .option('--keys <dir>', 'a directory in memory, for key stores and passwords', '/run/corral')
    .action(async (pod: string, flags: StartFlags, command: Command) => {
      const { start } = await import('./start.ts');
      const code = await start(pod, flags, globalsOf(command), context);
      if (code !== 0) throw new ChildEnded(code);
    });
  kubernetes
    .command('scale')
    .argument('<server...>', 'the server.N lines of the pods that are to vote')
    .description('add and remove members until exactly these pods vote')
    .option(...configOption)
    .option(
      '--down-only',
      'before an upgrade: check that the ensemble can shrink, and remove only members that must leave before their pods stop',
    )
    .option('--wait <time>', 'how long to wait for the pods and for a leader', '4m')
    .action(async (lines: string[], { config, downOnly = false, wait }: ScaleFlags, command: Command) => {
      const { scale } = await import('./scale.ts');
      await scale(lines, { config, downOnly, waitMs: parseDuration(wait) }, globalsOf(command), context);
    });
  examples(
    kubernetes,
    'kubernetes start corral-0',
    "kubernetes scale --down-only 'server.1=corral-0.corral-headless:2888:3888;2181'",
  );
}
