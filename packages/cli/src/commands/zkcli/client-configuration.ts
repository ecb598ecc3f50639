// The TLS and Kerberos settings of a Java client: CLIENT_JVMFLAGS, then the file of -client-configuration.

import type { ConnectionOptions } from 'node:tls';
import type { KerberosOptions } from '@corral/client/kerberos';
import { EncodingError, decodeText } from '@corral/server/text';
import { ShellError } from '@corral/shell';
import type { Context } from '../../lib/context.ts';

export async function clientTls(path: string | undefined, context: Context): Promise<ConnectionOptions | undefined> {
  const flags = [...(context.env['CLIENT_JVMFLAGS'] ?? '').matchAll(/-D(zookeeper\.(?:ssl|client)\.\S+)/g)];
  if (path === undefined && flags.length === 0) return undefined;
  const lines = flags.map(([, property]) => property.replaceAll('\\', '\\\\'));
  const { ConfigError, javaClientTls } = await import('@corral/server');
  try {
    if (path !== undefined) lines.push(decodeText(path, await context.readFile(path), 'latin1'));
    return javaClientTls(lines.join('\n'));
  } catch (error) {
    if (error instanceof EncodingError) throw new ShellError(error.message);
    if (!(error instanceof ConfigError)) throw error;
    const where = [...(flags.length > 0 ? ['CLIENT_JVMFLAGS'] : []), ...(path === undefined ? [] : [path])].join(', ');
    throw new ShellError(error.problems.map((problem) => `${where}: ${problem.replace(/^-D\S+ /, '')}`).join('\n'));
  }
}

/** As in zkCli, an unusable JAAS file causes a warning, and the shell continues without a login. */
export async function clientKerberos(path: string | undefined, context: Context): Promise<KerberosOptions | undefined> {
  const flags = `${context.env['CLIENT_JVMFLAGS'] ?? ''} ${context.env['JVMFLAGS'] ?? ''}`;
  if (!flags.includes('-Djava.security.auth.login.config=')) return undefined;
  const lines = [...flags.matchAll(/-D(\S+)/g)].map(([, property]) => property.replaceAll('\\', '\\\\'));
  if (path !== undefined) lines.push(decodeText(path, await context.readFile(path), 'latin1'));
  const { ConfigError, javaClientKerberos } = await import('@corral/server');
  try {
    return javaClientKerberos(lines.join('\n'));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    context.stderr.write(`continuing without a JAAS login: ${error.problems.join('; ')}\n`);
    return undefined;
  }
}
