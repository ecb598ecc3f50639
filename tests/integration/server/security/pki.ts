// The CAs and revocation lists of a company's own PKI.

import { KeyObject, randomBytes, webcrypto } from 'node:crypto';
import type { Credentials } from '@corral/authority';
import * as f from './fixtures.ts';

// It needs the metadata that authority.ts has loaded.
const x509 = await import('@peculiar/x509');
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

export interface Authority extends Credentials {
  readonly name: string;
  readonly keys: webcrypto.CryptoKeyPair;
}

/** A root, or with `by` a CA that another has signed. `same` gives it the key of an existing one. */
export async function authority(
  name: string,
  { by, same, days = 1000 }: { by?: Authority; same?: Authority; days?: number } = {},
): Promise<Authority> {
  const keys = same?.keys ?? (await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']));
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: `01${randomBytes(15).toString('hex')}`,
    subject: `CN=${name}`,
    issuer: `CN=${by?.name ?? name}`,
    notBefore: new Date(Date.now() - f.dayMs),
    notAfter: new Date(Date.now() + days * f.dayMs),
    publicKey: keys.publicKey,
    signingKey: (by?.keys ?? keys).privateKey,
    signingAlgorithm: algorithm,
    extensions: [new x509.BasicConstraintsExtension(true, undefined, true)],
  });
  const key = KeyObject.from(keys.privateKey).export({ format: 'pem', type: 'pkcs8' }).toString();
  return { name, keys, key, cert: `${certificate.toString('pem')}\n` };
}

export const pemOf = (all: readonly Credentials[]): string => all.map(({ cert }) => cert).join('');

interface ListOptions {
  readonly revoked?: readonly Credentials[];
  /** When it was issued, from now. */
  readonly inMs?: number;
  readonly lifeMs?: number;
  /** The OID of a critical extension, and its value in hexadecimal DER. */
  readonly critical?: readonly [string, string];
}

export async function listOf(by: Authority, options: ListOptions = {}): Promise<string> {
  const { revoked = [], inMs = -60_000, lifeMs = 100 * f.dayMs, critical } = options;
  const thisUpdate = new Date(Date.now() + inMs);
  const list = await x509.X509CrlGenerator.create({
    issuer: `CN=${by.name}`,
    signingKey: by.keys.privateKey,
    signingAlgorithm: algorithm,
    thisUpdate,
    nextUpdate: new Date(thisUpdate.getTime() + lifeMs),
    extensions: critical ? [new x509.Extension(critical[0], true, Buffer.from(critical[1], 'hex'))] : [],
    entries: revoked.map(({ cert }) => ({
      serialNumber: new x509.X509Certificate(cert).serialNumber,
      revocationDate: thisUpdate,
      reason: x509.X509CrlReason.keyCompromise,
    })),
  });
  return `${x509.PemConverter.encode(list.rawData, 'X509 CRL')}\n`;
}
