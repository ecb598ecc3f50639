// The environment of `corral server`, which executes no start file.

import { dirname, resolve } from 'node:path';
import type { ProcessState } from '../lib/context.ts';
import { UsageError } from '../lib/exit-codes.ts';
import { isImageConfig } from './files.ts';
import { readInstallation, serverEnv } from './installation.ts';
import { jvmVariables } from './java-options.ts';
import { foreignVariables, unreadFiles, unreadVariables } from './unread.ts';

/** In the image, it replaces zkServer.sh and applies the start files. Elsewhere it only names them. Throws UsageError. */
export async function plainServerEnv(
  configFile: string | undefined,
  { env, cwd }: ProcessState,
): Promise<ProcessState['env']> {
  if (env['CORRAL_JAVA_OPTIONS'] !== undefined) return env;
  if (configFile === undefined && env['ZOO_CONF_DIR']) {
    const found = await readInstallation({ role: 'server', args: [], env, cwd, mayRun: false });
    if (found.doubts.length > 0) throw new UsageError(found.doubts.join('\n'));
    const file = found.variables['ZOOCFG']!;
    if (!isImageConfig(file, env))
      throw new UsageError(`ZOOCFGDIR and ZOOCFG name ${file}: use the command zkServer.sh start-foreground`);
    return serverEnv(found);
  }
  const files = configFile === undefined ? [] : unreadFiles(dirname(resolve(cwd, configFile)), []);
  const unread = [...files, ...unreadVariables([...jvmVariables, ...foreignVariables], env)];
  // With SERVER_JVMFLAGS, as in the unit of `init --from`, the operator has chosen the properties.
  const isChosen = env['SERVER_JVMFLAGS'] !== undefined;
  return serverEnv({ env, unread: isChosen ? unread.map(({ where }) => ({ text: '', where })) : unread });
}
