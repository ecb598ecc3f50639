// corral server [verb] [zoo.cfg] [-Dname=value ...]. main.ts loads it directly, without the rest of the CLI. The verbs
// of zkServer.sh load on demand.

import { runServer } from '@corral/server/command';
import { plainServerEnv } from '../../installation/plain-server.ts';
import { UsageError, exitCodes } from '../../lib/exit-codes.ts';
import { configArgument } from './config-argument.ts';
import type { Service } from './verbs.ts';
import { printable } from '../../lib/terminal.ts';

export const server = (service: Service): Promise<number> => dispatch(service).catch(refusal(service));

const refusal =
  ({ context }: Service) =>
  (error: unknown): number => {
    if (!(error instanceof UsageError)) throw error;
    printable(context).stderr.write(`corral server: the configuration cannot be used:\n${error.message}\n`);
    return exitCodes.usage;
  };

async function withJavaOptions(service: Service): Promise<Service> {
  const { argv, cwd, context } = service;
  const env = await plainServerEnv(configArgument(argv), { env: context.env, cwd });
  context.enter?.({ env, cwd });
  return { ...service, context: { ...context, env } };
}

async function dispatch({ argv, ...service }: Service): Promise<number> {
  const [verb, ...rest] = argv;
  if (argv.includes('--help') || argv.includes('-h')) return runServer(['--help'], service.context.env);
  switch (verb) {
    case 'start':
    case 'stop':
    case 'restart':
    case 'status':
    case 'print-cmd':
    case 'version': {
      const plain = { ...service, context: printable(service.context), argv: rest };
      return (await import('./verbs.ts')).runVerb(verb, verb.endsWith('start') ? await withJavaOptions(plain) : plain);
    }
    default:
      return runInForeground(await withJavaOptions({ ...service, argv: verb === 'start-foreground' ? rest : argv }));
  }
}

async function runInForeground({ argv, cwd, context }: Service): Promise<number> {
  if (!context.env['POD_STATE_PORT']) return runServer(argv, context.env);
  return (await import('../kubernetes/supervised-server.ts')).runSupervised(argv, cwd, context);
}

/** The entry point when the program is invoked as zkServer. */
export async function zkServer(service: Service): Promise<number> {
  const { resolveZkServer, zkServerUsage } = await import('./zk-server.ts');
  const resolved = await resolveZkServer(service).catch(refusal(service));
  if (typeof resolved === 'number') return resolved;
  if (resolved !== undefined) return server(resolved);
  service.context.stderr.write(zkServerUsage);
  return 1;
}
