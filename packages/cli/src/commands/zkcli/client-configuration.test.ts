import { expect, it } from 'vitest';
import type { Context } from '../../lib/context.ts';
import { clientTls } from './client-configuration.ts';
import { zkCli } from './start.ts';

const secure = 'zookeeper.client.secure=true\n';
const contextOf = (content: string | Buffer, env = {}): Context =>
  ({ env, readFile: () => Promise.resolve(Buffer.from(content)) }) as unknown as Context;
const read = (content: string | Buffer) => clientTls('client.properties', [], contextOf(content));

it.each([
  'zookeeper.client.secure=True',
  'zookeeper.client.secure true',
  'zookeeper.client.secure=\\\n  true',
  `empty=\n${secure}`,
  `\uFEFF${secure}`,
  Buffer.from(`\uFEFF${secure}`, 'utf16le'),
  Buffer.from(`\uFEFF${secure}`, 'utf16le').swap16(),
])('TLS is on in spelling %#', async (content) => expect(await read(content)).toBeDefined());

it.each(['', 'zookeeper.request.timeout=5', 'zookeeper.client.secure=False\nzookeeper.ssl.keyStore.location=k'])(
  'TLS is off with %j',
  async (content) => expect(await read(content)).toBeUndefined(),
);

it.each([
  ['zookeeper.client.secure=yes', 'expected true or false'],
  ['zookeeper.client.secure=true # TLS', 'expected true or false'],
  ['client.secure=true', 'zookeeper.client.secure is not set'],
  ['zookeeper.client.secrue=true', 'zookeeper.client.secure is not set'],
  ['zookeeper.ssl.client.enable=true', 'zookeeper.client.secure is not set'],
  [`${secure}zookeeper.ssl.truststore.location=t`, 'did you mean ssl.trustStore.location'],
  [`${secure}ssl.trustStore.location=absent.pem`, 'absent.pem'],
  [`${secure}zookeeper.ssl.ocsp=true`, 'not supported'],
  [`${secure}zookeeper.ssl.crl=true`, 'needs ssl.crl.location'],
  [Buffer.from(secure, 'utf16le').toString(), 'UTF-8'],
])('%j is refused', (content, reason) => expect(read(content)).rejects.toThrow(reason));

it('limits versions and cipher suites', async () => {
  const limits = 'zookeeper.ssl.enabledProtocols=TLSv1.3\nzookeeper.ssl.ciphersuites=TLS_AES_256_GCM_SHA384';
  expect(await read(secure + limits)).toMatchObject({ minVersion: 'TLSv1.3', ciphers: 'TLS_AES_256_GCM_SHA384' });
  expect(await read(`${secure}zookeeper.ssl.enabledProtocols=TLSv1.1,TLSv1.2`)).toMatchObject({
    minVersion: 'TLSv1.2',
  });
});

it("reads system properties, but takes the server's key store for no request of TLS", async () => {
  const withOption = (text: string, where: string) => clientTls(undefined, [{ text, where }], contextOf(''));
  expect(await withOption(`-D${secure}`, 'JVMFLAGS')).toBeDefined();
  expect(await withOption('-Dzookeeper.ssl.keyStore.location=k', 'JVMFLAGS')).toBeUndefined();
  await expect(withOption('-Dzookeeper.ssl.keyStore.location=k', 'CLIENT_JVMFLAGS')).rejects.toThrow('suggests TLS');
});

it.each(['-client-configuration=file', '--context=prod', '--tls', `-D${secure.trim()}`])(
  'the option %s is not skipped',
  // The identity is malformed, so that a regression fails before it connects.
  (option) =>
    expect(zkCli([option], contextOf('', { CORRAL_SERVER: 'unused', CORRAL_AUTH: 'x' }))).rejects.toThrow(
      'unknown option',
    ),
);
