// Every client logs in by TLS and by SASL, rightly and wrongly, at Corral and at Apache under the same settings.
//
// A client's program reads one attempt from each line, with tabs between: the port, then `SASL`, user and password, or the
// version of TLS, trust store and key store (`-` for none). It prints `=> ` and the owner of a node that it has created, or
// `=> refused`.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SecureVersion } from 'node:tls';
import { connect, digestMd5 } from '@corral/client';
import type { ClientOptions, SaslMechanism } from '@corral/client';
import { beforeAll, describe, expect, test } from 'vitest';
import { asset } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { run } from '../../harness/process.ts';
import { Server } from '../../harness/server.ts';
import type { Command, Settings } from '../../harness/server.ts';
import { goProgram, javaProgram, kazooProgram } from '../clients/install.ts';
import { closeAfterSuite, noAdmin } from '../suite.ts';
import { alice, makeCertificates } from './openssl.ts';

type Words = readonly [port: number, kind: SecureVersion | 'SASL', first: string, second: string];

interface Attempt {
  readonly what: string;
  readonly words: Words;
  readonly outcome: string;
}

type Client = (attempts: readonly Words[]) => Promise<string[]>;

async function foreign(command: Promise<Command>, attempts: readonly Words[]): Promise<string[]> {
  const output = await run(...(await command), { input: attempts.map((words) => `${words.join('\t')}\n`).join('') });
  return Array.from(output.matchAll(/=> (.*)/g), ([, outcome]) => outcome);
}

async function ownerAt(port: number, options: ClientOptions): Promise<string> {
  const retry = (attempt: number): number | null => (attempt === 0 ? 0 : null);
  await using zk = await connect(`127.0.0.1:${port}`, { ...options, retry, sessionTimeout: 40_000 }).catch(() => null);
  if (zk === null) return 'refused';
  const { path } = await zk.create('/n', '', { acl: 'creatorAll', mode: 'ephemeralSequential' });
  const [{ scheme, id }] = (await zk.getAcl(path)).acl;
  return `${scheme}:${id}`;
}

function optionsOf([, kind, first, second]: Words): ClientOptions {
  if (kind === 'SASL') return { sasl: digestMd5({ username: first, password: second }) };
  const own = second === '-' ? undefined : readFileSync(second);
  return { tls: { minVersion: kind, maxVersion: kind, ca: readFileSync(first), cert: own, key: own } };
}

const clients: Readonly<Record<string, Client>> = {
  java: (attempts) => foreign(javaProgram('security/Login.java'), attempts),
  kazoo: (attempts) => foreign(kazooProgram('security/login.py'), attempts),
  go: (attempts) => foreign(goProgram('clients/go/login/main.go'), attempts),
  async corral(attempts) {
    const outcomes: string[] = [];
    for (const words of attempts) outcomes.push(await ownerAt(words[0], optionsOf(words)));
    return outcomes;
  },
};

function attemptsAt(port: number, securePort: number, dir: string): Attempt[] {
  const pem = (name: string): string => (name === '-' ? name : join(dir, `${name}.pem`));
  const certificates = [
    ['a good certificate', 'ca', 'alice', alice],
    ['no certificate', 'ca', '-'],
    ['a certificate of another authority', 'ca', 'untrusted'],
    ['an expired certificate', 'ca', 'expired'],
    ['a certificate of another host', 'ca', 'elsewhere'],
    ['a revoked certificate', 'ca', 'revoked'],
    ['trust in another authority', 'untrusted', 'alice'],
  ];
  return [
    ...(['TLSv1.2', 'TLSv1.3'] as const).flatMap((version) =>
      certificates.map(([what, trusted, own, outcome = 'refused']): Attempt => ({
        what,
        words: [securePort, version, pem(trusted), pem(own)],
        outcome,
      })),
    ),
    { what: 'the right password', words: [port, 'SASL', 'bob', 'secret'], outcome: 'sasl:bob' },
    { what: 'a wrong password', words: [port, 'SASL', 'bob', 'guess'], outcome: 'refused' },
    { what: 'an unknown user', words: [port, 'SASL', 'eve', 'secret'], outcome: 'refused' },
  ];
}

const settingsOf = (dir: string, secureClientPort: number): Settings => ({
  secureClientPort,
  secureClientPortAddress: '127.0.0.1',
  serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
  'fips-mode': false,
  'ssl.keyStore.location': join(dir, 'server.pem'),
  'ssl.trustStore.location': join(dir, 'ca.pem'),
  'ssl.enabledProtocols': 'TLSv1.2,TLSv1.3',
  'ssl.hostnameVerification': true,
  'ssl.clientHostnameVerification': true,
  'ssl.crl': true,
  'ssl.crl.location': join(dir, 'crl.pem'),
  'ssl.handshakeDetectionTimeoutMillis': 60_000,
  'nio.sessionlessCnxnTimeout': 60_000,
  'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  'java.security.auth.login.config': asset('tests/compat/clients/corral/jaas.conf'),
});

describe.each(['corral', 'apache'])('logins at %s', (kind) => {
  let server: Server;
  let all: Attempt[];
  beforeAll(async () => {
    server = await Server.prepare({ kind, settings: noAdmin });
    const securePort = await freePort();
    await makeCertificates(server.dir);
    server.settings = { ...server.settings, ...settingsOf(server.dir, securePort) };
    all = attemptsAt(server.port, securePort, server.dir);
    await server.start();
  });
  closeAfterSuite(() => server);

  test.each(Object.entries(clients))('%s', async (name, client) => {
    const attempts = all.filter(({ words }) => name !== 'go' || words[1] !== 'SASL');
    const outcomes = await client(attempts.map(({ words }) => words));
    for (const [at, { what, words, outcome }] of attempts.entries())
      expect.soft(outcomes[at], `${words[1]} with ${what}`).toBe(outcome);
  });

  test('a replayed SASL response is rejected', async () => {
    const sasl = replaying(digestMd5({ username: 'bob', password: 'secret' }));
    expect(await ownerAt(server.port, { sasl })).toBe('sasl:bob');
    expect(await ownerAt(server.port, { sasl })).toBe('refused');
  });
});

/** Sends the tokens of its first exchange in every later one. */
function replaying(mechanism: SaslMechanism): SaslMechanism {
  const first = mechanism.start('');
  const tokens: ReturnType<typeof first.step>[] = [];
  return {
    start() {
      let at = 0;
      return {
        step(challenge) {
          if (at === tokens.length) tokens.push(first.step(challenge));
          return tokens[at++];
        },
      };
    },
  };
}
