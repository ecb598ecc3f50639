import 'reflect-metadata';
import { KeyObject, X509Certificate, webcrypto } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BasicConstraintsExtension, SubjectAlternativeNameExtension, X509CertificateGenerator } from '@peculiar/x509';
import type { Extension } from '@peculiar/x509';
import { expect, it } from 'vitest';
import { tlsSettingsOf } from '@corral/config';
import { loadFile } from '../../config/src/testing/loading.ts';
import { suiteDir } from '../../platform/src/testing/temp-dirs.ts';
import { readKeyPairs } from './stores.ts';
import { loadTlsContext } from './tls-context.ts';
import type { TlsContext } from './tls-context.ts';
import { namesHost } from './x509.ts';

const dir = suiteDir();

const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const newKeys = () => webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
const keys = { root: await newKeys(), zk: await newKeys() };

async function issued(name: keyof typeof keys, days: number, ...extensions: Extension[]): Promise<string> {
  const certificate = await X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: 'CN=root',
    notBefore: new Date(0),
    notAfter: new Date(Date.now() + days * 86_400_000),
    publicKey: keys[name].publicKey,
    signingKey: keys.root.privateKey,
    signingAlgorithm,
    extensions: [new BasicConstraintsExtension(name === 'root'), ...extensions],
  });
  return `${certificate.toString('pem')}\n`;
}

async function contextOf(chain: string, previous?: TlsContext): Promise<TlsContext> {
  const [keyStore, trustStore] = [join(dir, 'keys'), join(dir, 'trust')];
  writeFileSync(
    keyStore,
    chain + KeyObject.from(keys.zk.privateKey).export({ format: 'pem', type: 'pkcs8' }).toString(),
  );
  writeFileSync(trustStore, await issued('root', 100));
  return loadTlsContext({ ...tlsSettingsOf(loadFile('').config, 'ssl'), keyStore, trustStore }, Date.now(), previous);
}

it('an expired issuer that no path needs is neither sent nor reported', async () => {
  const leaf = await issued('zk', 50);
  const { options, expiries } = await contextOf(leaf + (await issued('root', -1)));
  expect([options.cert, expiries.filter(({ at }) => at < Date.now())]).toEqual([leaf, []]);
});

it('a reload keeps an expired certificate, but never introduces one', async () => {
  const expired = await issued('zk', -1);
  expect((await contextOf(expired, await contextOf(expired))).options.cert).toBe(expired);
  await expect(contextOf(expired, await contextOf(await issued('zk', 50)))).rejects.toThrow('expired at');
});

it.each([
  ['dns', '*.test', ['zk-1.test', 'ZK_1.test.'], ['a.b.test', 'test', 'zk', 'a.test.org']],
  ['dns', 'ab*bc.test', ['ab1bc.test'], ['abc.test']],
  ['dns', '*.0.0.1', [], ['127.0.0.1']],
  ['ip', '127.0.0.1', ['127.0.0.1', 'zk'], ['127.0.0.2', 'other']],
] as const)('CN=zk with the %s name %s is for %j, not for %j', async (type, value, accepted, refused) => {
  const certificate = new X509Certificate(
    await issued('zk', 1, new SubjectAlternativeNameExtension([{ type, value }])),
  );
  expect([...accepted, ...refused].filter((host) => namesHost(certificate, host))).toEqual(accepted);
});

it.each([
  ['with-secret-key.p12', 'changeit'],
  ['ed25519-and-foreign-key.jks', 'changeit'],
  ['unicode-password.p12', 'clé密码'],
])(
  '%s opens with its password only',
  (name, password) => {
    const file = fileURLToPath(new URL(`../test-data/stores/${name}`, import.meta.url));
    expect(readKeyPairs({ file, password })[0].chain[0].subject).toBe('CN=zk');
    expect(() => readKeyPairs({ file, password: 'other' })).toThrow('the password is wrong');
  },
  60_000,
);

it('white space at the end of a wrong password is named', () => {
  const file = fileURLToPath(new URL('../test-data/stores/encrypted.pem', import.meta.url));
  expect(() => readKeyPairs({ file, password: 'changeit\n' })).toThrow('ends with white space');
});

it('another format is not blamed on the password', async () => {
  const file = join(dir, 'der');
  writeFileSync(file, new X509Certificate(await issued('zk', 1)).raw);
  expect(() => readKeyPairs({ file })).toThrow('unsupported format (the file is DER, but not PKCS12');
});
