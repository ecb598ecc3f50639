// TLS 1.3 for `--tls`: mutual, with one P-256 certificate for servers and generator, and the same settings for each kind.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import type { SecureContext } from 'node:tls';

const suite = 'TLS_AES_128_GCM_SHA256';

/** Writes the stores into `directory`, and returns the lines of zoo.cfg that all members share. */
export async function prepareTls(directory: string): Promise<string[]> {
  const { keyStoreOf, localCredentials } = await import('@corral/authority');
  const credentials = await localCredentials();
  writeFileSync(join(directory, 'own.pem'), keyStoreOf(credentials));
  writeFileSync(join(directory, 'ca.pem'), credentials.ca);
  return [
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
    'secureClientPortAddress=127.0.0.1',
    'sslQuorum=true',
    ...['ssl', 'ssl.quorum'].flatMap((prefix) => [
      `${prefix}.keyStore.location=${join(directory, 'own.pem')}`,
      `${prefix}.trustStore.location=${join(directory, 'ca.pem')}`,
      `${prefix}.enabledProtocols=TLSv1.3`,
      `${prefix}.ciphersuites=${suite}`,
    ]),
  ];
}

/** Key, certificate and authority that `prepareTls` wrote. */
export function storesIn(directory: string): Record<'key' | 'cert' | 'ca', Buffer> {
  const own = readFileSync(join(directory, 'own.pem'));
  return { key: own, cert: own, ca: readFileSync(join(directory, 'ca.pem')) };
}

export function clientContext(directory: string): SecureContext {
  // The client chooses the curve. Java and Go begin with this one; some builds of Node with P-384, which costs twice as much.
  return createSecureContext({ ecdhCurve: 'X25519', ...storesIn(directory) });
}
