// corral server [verb] [zoo.cfg] [-Dname=value ...]. main.ts loads it directly, without the rest of the CLI. The verbs
// of zkServer.sh load on demand.

import { runServer } from '@corral/server';
import type { Service } from './verbs.ts';
import { printable } from '../../lib/terminal.ts';

export async function server({ argv, ...service }: Service): Promise<number> {
  const [verb, ...rest] = argv;
  if (argv.includes('--help') || argv.includes('-h')) return runServer(['--help'], service.context.env);
  switch (verb) {
    case 'start':
    case 'stop':
    case 'restart':
    case 'status':
    case 'print-cmd':
    case 'version':
      return (await import('./verbs.ts')).runVerb(verb, {
        ...service,
        context: printable(service.context),
        argv: rest,
      });
    default:
      return runInForeground({ ...service, argv: verb === 'start-foreground' ? rest : argv });
  }
}

async function runInForeground({ argv, cwd, context }: Service): Promise<number> {
  if (context.env['POD_STATE_PORT'] === undefined) return runServer(argv, context.env);
  return (await import('../kubernetes/supervised-server.ts')).runSupervised(argv, cwd, context);
}

/** The entry point when the program is invoked as zkServer. */
export async function zkServer(service: Service): Promise<number> {
  const { parseZkServer, zkServerUsage } = await import('./zk-server.ts');
  const line = parseZkServer(service.argv, service.context.env);
  if (line !== undefined) return server({ ...service, argv: [line.verb, ...line.argv] });
  service.context.stderr.write(zkServerUsage);
  return 1;
}
