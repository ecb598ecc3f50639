// `corral server` with POD_STATE_PORT, as in the manifest of `corral init`: the chart's supervisor for an ordinary zoo.cfg.

import { ConfigError, loadConfig } from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import type { Member } from '@corral/protocol';
import { runServer } from '@corral/server/command';
import { EncodingError } from '@corral/text';
import type { Context } from '../../lib/context.ts';
import { UsageError, exitCodes } from '../../lib/exit-codes.ts';
import { statePortOf } from './peers.ts';
import { supervise } from './supervisor.ts';
import type { SupervisedPod } from './supervisor.ts';

/** Runs until the server ends, and resolves to its exit code. */
export async function runSupervised(
  argv: readonly string[],
  cwd: string,
  { env, stderr }: Pick<Context, 'env' | 'stderr'>,
): Promise<number> {
  const stop = new AbortController();
  try {
    const statePort = statePortOf(env);
    const pod = configuredPod(() => loadConfig({ argv, env, cwd }));
    if (statePort === undefined || pod === undefined) return await runServer(argv, env);
    await supervise(pod, statePort, stop, stderr);
  } catch (error) {
    stderr.write(`corral server: ${(error as Error).message}\n`);
    return [UsageError, EncodingError, ConfigError].some((kind) => error instanceof kind)
      ? exitCodes.usage
      : exitCodes.failed;
  }
  return runServer(argv, env, stop.signal).finally(() => stop.abort());
}

/** Undefined for a server that is not a member, which no quorum needs. */
export function configuredPod(load: () => LoadedConfig): SupervisedPod | undefined {
  const { config, ensemble } = load();
  const self = ensemble?.config.members.get(ensemble.sid);
  if (ensemble === undefined || self === undefined) return undefined;
  if (!config.adminEnabled || !['0.0.0.0', '::'].includes(config.adminAddress))
    throw new UsageError('POD_STATE_PORT needs the AdminServer on 0.0.0.0 or ::, where the other pods check this one');
  let current = ensemble;
  const members = (): Member[] => {
    try {
      // Without reconfiguration, the server keeps the list that it started with, even if the ConfigMap changes.
      if (config.reconfigEnabled) current = load().ensemble ?? current;
    } catch (error) {
      // The last valid list applies, or a broken file would keep the pod for its whole grace period.
      if (!(error instanceof ConfigError)) throw error;
    }
    return [...current.config.members.values()];
  };
  return { self, members, listenAddress: config.adminAddress, adminPort: config.adminPort };
}
