// The TLS settings of a Java client: CLIENT_JVMFLAGS, then the file of -client-configuration.

import type { ConnectionOptions } from 'node:tls';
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
