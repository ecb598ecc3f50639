// corral health: a probe for the local server. It reads ports and keys from the server's configuration, so it needs no
// options.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import type { Config } from '@corral/config';
import { formatHostPort } from '@corral/protocol';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { parseDuration } from '../../lib/values.ts';
import { examples, line } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

const pollMs = 200;

/** The server's mode if it is healthy, or else the problem. */
type Health = { readonly mode: string } | { readonly problem: string };

export function registerHealth(program: Command, context: Context): void {
  const command = program
    .command('health')
    .argument('[zoo.cfg]', 'the server configuration (default: the ZOO_* environment variables)')
    .option('--live', 'liveness only: also succeed for a member without a quorum')
    .option('--wait <time>', 'retry for up to this long until the server is healthy')
    .description('exit with 0 if the server on this machine serves clients, else with 1')
    .action(async (file: string | undefined, flags: { live?: boolean; wait?: string }, own: Command) => {
      const { output, timeout } = globalsOf(own);
      if (['server', 'context'].some((name) => program.getOptionValueSource(name) === 'cli'))
        throw new UsageError(
          'corral health checks only the server on this machine; use corral ping for remote servers',
        );
      const deadline = performance.now() + (flags.wait === undefined ? 0 : parseDuration(flags.wait));
      const config = await configOf(file, context);
      for (;;) {
        const health = await ask(config, flags.live === true, timeout);
        if ('mode' in health)
          return report(context, output, { value: health, rows: [health], text: () => line(health.mode) });
        if (performance.now() + pollMs > deadline) throw new Error(health.problem);
        await sleep(pollMs);
      }
    });
  examples(command, 'health', 'health /etc/corral/zoo.cfg --wait 2m', 'health --live');
}

async function configOf(file: string | undefined, context: Context): Promise<Config> {
  const { plainServerEnv } = await import('../../installation/plain-server.ts');
  // A server that was started in another way may be healthy although `corral server` would refuse.
  const own = { env: context.env, cwd: process.cwd() };
  const env = file === undefined ? await plainServerEnv(file, own).catch(() => own.env) : own.env;
  const { ConfigError, loadConfig } = await import('@corral/config');
  try {
    return loadConfig({ argv: file === undefined ? [] : [file], env, cwd: process.cwd() }).config;
  } catch (error) {
    throw error instanceof ConfigError ? new UsageError(`the configuration cannot be used:\n${error.message}`) : error;
  }
}

async function ask(config: Config, anyAnswerWillDo: boolean, timeoutMs: number): Promise<Health> {
  const { askSrvr, portOf } = await import('../../admin-client/local-server.ts');
  const { reasonOf, refusalIn } = await import('@corral/admin-client');
  const { host, port } = portOf(config);
  try {
    const answer = await askSrvr(config, timeoutMs);
    const mode = /^Mode: ([\w-]+)$/m.exec(answer)?.[1];
    if (mode !== undefined) return { mode };
    if (refusalIn(answer) !== 'not serving')
      return { problem: `${formatHostPort({ host, port })}: not a ZooKeeper server` };
    if (anyAnswerWillDo) return { mode: 'not serving' };
    return {
      problem: `${formatHostPort({ host, port })}: the server runs, but serves no clients; corral cluster status shows the members`,
    };
  } catch (error) {
    return { problem: `${formatHostPort({ host, port })}: ${reasonOf(error, timeoutMs)}` };
  }
}
