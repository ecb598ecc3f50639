import 'reflect-metadata';
import { KeyObject, webcrypto } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ExtendedKeyUsage, ExtendedKeyUsageExtension, X509CertificateGenerator } from '@peculiar/x509';
import { expect, it } from 'vitest';
import { tlsSettingsOf } from '@corral/config';
import { loadFile } from '../../config/src/testing/loading.ts';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { loadTlsContext } from './tls-context.ts';

async function entry(purpose: 'serverAuth' | 'clientAuth', days: number): Promise<string> {
  const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: `CN=${purpose}`,
    notAfter: new Date(Date.now() + days * 86_400_000),
    keys,
    signingAlgorithm,
    extensions: [new ExtendedKeyUsageExtension([ExtendedKeyUsage[purpose]])],
  });
  return `${certificate.toString('pem')}\n${KeyObject.from(keys.privateKey).export({ format: 'pem', type: 'pkcs8' }).toString()}`;
}

it.each([1, 3])('a member chooses its keys by purpose, whichever lasts longer (%i)', async (days) => {
  const dir = tempDir();
  const keyStore = join(dir, 'keys.pem');
  writeFileSync(keyStore, (await entry('serverAuth', days)) + (await entry('clientAuth', 2)));
  const settings = { ...tlsSettingsOf(loadFile('').config, 'ssl.quorum'), keyStore };
  const { certificate, dialing } = loadTlsContext(settings, Date.now());
  expect([certificate.subject, dialing.certificate.subject]).toEqual(['CN=serverAuth', 'CN=clientAuth']);
});
