// Settings that switch TLS and SASL on, and tunnels through which a fuzzer with a valid certificate reaches the ports.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, createSecureContext } from 'node:tls';
import { keyStoreOf, localCredentials } from '@corral/authority';
import { suiteDir, tempDir } from '../harness/scoped.ts';
import type { Settings } from '../harness/server.ts';

interface Secured {
  /** SASL is offered and not required, so that damaged bytes reach both the exchange and the core. */
  readonly settings: Settings;
  /** Opens a plain port that leads to this one by TLS. */
  tunnel(port: number): Promise<number>;
}

export async function secured(dir = tempDir()): Promise<Secured> {
  const [own, ca, jaas] = ['own.pem', 'ca.pem', 'jaas.conf'].map((name) => join(dir, name));
  const credentials = await localCredentials();
  const login = 'org.apache.zookeeper.server.auth.DigestLoginModule required user_zk="pw" username="zk" password="pw";';
  writeFileSync(own, keyStoreOf(credentials));
  writeFileSync(ca, credentials.ca);
  writeFileSync(jaas, ['Server', 'QuorumServer', 'QuorumLearner'].map((name) => `${name} { ${login} };\n`).join(''));
  const secureContext = createSecureContext(credentials);
  return {
    settings: {
      'client.portUnification': true,
      'ssl.keyStore.location': own,
      'ssl.trustStore.location': ca,
      sslQuorum: true,
      'ssl.quorum.keyStore.location': own,
      'ssl.quorum.trustStore.location': ca,
      'java.security.auth.login.config': jaas,
      allowSaslFailedClients: true,
      'quorum.auth.enableSasl': true,
      'quorum.auth.learnerRequireSasl': true,
      'audit.enable': true,
      'audit.file': 'audit.log',
    },
    async tunnel(port) {
      const server = createServer({ noDelay: true }, (plain) => {
        const secure = connect({ host: '127.0.0.1', port, secureContext }).setNoDelay();
        // Bytes of an attacker that leaves during the handshake still arrive.
        plain.on('data', (bytes: Buffer) => secure.write(bytes)).on('close', () => secure.end());
        secure.on('data', (bytes: Buffer) => plain.write(bytes)).on('close', () => plain.end());
        for (const socket of [plain, secure]) socket.on('error', () => socket.destroy());
      });
      await once(server.listen(0, '127.0.0.1').unref(), 'listening');
      return (server.address() as AddressInfo).port;
    },
  };
}

/**
 * Settings under which client threads get every connection: without port unification they get only steady readers. Call
 * it at the top level of a test file.
 */
export async function threaded(): Promise<Secured['settings']> {
  const all = Object.entries((await secured(suiteDir())).settings);
  return { threads: 2, ...Object.fromEntries(all.filter(([name]) => /^(client|ssl)\./.test(name))) };
}
