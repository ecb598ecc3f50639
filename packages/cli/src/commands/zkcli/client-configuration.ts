// The properties of a Java client: those of the installation, then the file of -client-configuration.

import type { ConnectionOptions } from 'node:tls';
import { ShellError } from '@corral/shell';
import { decodeCommented } from '@corral/text';
import { binDirOf } from '../../installation/files.ts';
import { readInstallation } from '../../installation/installation.ts';
import type { Installation } from '../../installation/installation.ts';
import { propertiesOf } from '../../installation/java-options.ts';
import type { Context } from '../../lib/context.ts';
import { warn } from '../../lib/user-input.ts';

/** Evaluates the start files as zkCli.sh does, and adopts the environment that they leave. */
export async function enterInstallation(
  confDir: string | undefined,
  args: readonly string[],
  context: Context,
): Promise<Installation> {
  const { env, script } = context;
  const binDir = binDirOf(script, env);
  const found = await readInstallation({
    role: 'client',
    binDir,
    confDir,
    args,
    env,
    cwd: process.cwd(),
    mayRun: true,
  });
  // After an error in bash, such as a file that only the server may read, Apache's shell lacks the same settings.
  if (found.output === undefined && found.doubts.length > 0) throw new ShellError(found.doubts.join('\n'));
  if (found.output) context.stderr.write(found.output);
  for (const doubt of found.doubts) warn(context, doubt);
  for (const file of new Set(found.unread.map(({ where }) => where)))
    warn(context, `the settings in ${file} are not applied; move them to CLIENT_JVMFLAGS`);
  context.enter?.(found);
  return found;
}

export async function clientTls(
  path: string | undefined,
  options: Installation['applied'],
  context: Context,
): Promise<ConnectionOptions | undefined> {
  const all = options.filter(({ text }) => /^-Dzookeeper\.(ssl|client)\./.test(text));
  if (path === undefined && all.length === 0) return undefined;
  const { ConfigError } = await import('@corral/config');
  const { javaClientTls } = await import('@corral/security');
  try {
    const file = path === undefined ? '' : decodeCommented(await context.readFile(path));
    // The other variables also configure the server, so their key stores do not suggest that this client wants TLS.
    const isDecided = propertiesOf(all).has('zookeeper.client.secure') || /^\s*zookeeper\.client\.secure/m.test(file);
    const used = all.filter(({ where }) => isDecided || where.startsWith('CLIENT_JVMFLAGS'));
    return javaClientTls(file, used.map(({ text }) => text.slice(2).replaceAll('\\', '\\\\')).join('\n'));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const where = [...new Set(all.map((option) => option.where)), ...(path === undefined ? [] : [path])].join(', ');
    throw new ShellError(error.problems.map((problem) => `${where}: ${problem.replace(/^-D\S+ /, '')}`).join('\n'));
  }
}
