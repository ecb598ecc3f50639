// The environment of `corral server`, which executes no start file.

import { dirname, resolve } from 'node:path';
import type { ProcessState } from '../lib/context.ts';
import { UsageError } from '../lib/exit-codes.ts';
import { codeOf, isImageConfig } from './files.ts';
import { compareWithRunning } from './inspect.ts';
import { readInstallation, serverEnv } from './installation.ts';
import { jvmVariables } from './java-options.ts';
import { argumentFile, foreignVariables, loadsOptions, unreadFiles, unreadVariables } from './unread.ts';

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
    // Start files in Bitnami's directory take the place of these.
    return serverEnv({
      ...found,
      unread: [...found.unread, ...unreadFiles(resolve(cwd, env['ZOO_CONF_DIR']), found.files)],
    });
  }
  const files = configFile === undefined ? [] : unreadFiles(dirname(resolve(cwd, configFile)), []);
  // With only properties in SERVER_JVMFLAGS, as in the unit of `init --from`, the operator has replaced the files.
  const isChosen = env['SERVER_JVMFLAGS']?.split(/\s+/).every((word) => /^(-D|$)/.test(word)) === true;
  const opaque = [
    ...['SERVER_JVMFLAGS', 'JVMFLAGS'].filter((name) => argumentFile.test(env[name] ?? '')),
    ...(isChosen ? [] : [...new Set(files.map(({ where }) => where))].filter(isOpaque)),
  ];
  if (opaque.length > 0)
    throw new UsageError(
      `${opaque.join(', ')}: may hold security settings that corral server cannot evaluate; use zkServer, or pass all of the -D properties, and nothing else, in SERVER_JVMFLAGS`,
    );
  const variables = unreadVariables([...jvmVariables, ...foreignVariables], env);
  // A warning still names a replaced file, by its entry without text.
  const unread = [...(isChosen ? files.filter(({ text }) => text === '') : files), ...variables];
  return serverEnv({ env, unread: compareWithRunning(unread, configFile, cwd) });
}

/** True if the file is unreadable, or takes options from another file or a command. */
function isOpaque(file: string): boolean {
  const errors: string[] = [];
  const lines = codeOf(file, errors);
  return errors.length > 0 || lines.some(loadsOptions);
}
