// A small certificate authority, for `corral certs`, `corral init` and the test kit. A running server never loads it.

import 'reflect-metadata'; // must be imported before @peculiar/x509
import { KeyObject, createPrivateKey, randomBytes, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import { derOfInteger } from '@corral/security';

/** A certificate and its private key, in PEM. */
export interface Credentials {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  /** Common name: the holder's identity is `x509:CN=<name>`. */
  readonly name: string;
  /** Names and addresses of a server. A certificate without any is for a client. */
  readonly hosts?: readonly string[];
  /** Validity period, capped at the expiry of the CA. */
  readonly days: number;
}

/** Key and signature algorithm of issued certificates. Every TLS library has P-256, and it signs faster than RSA. */
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const dayMs = 86_400_000;

/** A certificate's validity period. Its start is backdated by a day to tolerate clock skew. */
const validity = (days: number, now: number): { notBefore: Date; notAfter: Date } => ({
  notBefore: new Date(now - dayMs),
  notAfter: new Date(now + days * dayMs),
});

const newKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
const newSerial = (): string => `01${randomBytes(15).toString('hex')}`;

const credentialsOf = (certificate: x509.X509Certificate, { privateKey }: webcrypto.CryptoKeyPair): Credentials => ({
  cert: `${certificate.toString('pem')}\n`,
  key: KeyObject.from(privateKey).export({ format: 'pem', type: 'pkcs8' }).toString(),
});

/** A PEM key store, key then certificate, as `ssl.keyStore.location` expects in Corral and in ZooKeeper. */
export const keyStoreOf = ({ key, cert }: Credentials): string => key + cert;

/** Creates a CA. Each gets a unique name, so that an old and a new one can share a trust store. */
export async function createAuthority(days: number, now = Date.now()): Promise<Credentials> {
  const keys = await newKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity(days, now),
    serialNumber: newSerial(),
    name: [{ CN: [`Corral CA ${randomBytes(4).toString('hex')}`] }],
    keys,
    signingAlgorithm: algorithm,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return credentialsOf(certificate, keys);
}

async function signerOf({ cert, key }: Credentials) {
  const { subjectName, publicKey, notAfter } = new x509.X509Certificate(cert);
  const der = createPrivateKey(key).export({ format: 'der', type: 'pkcs8' });
  const signingKey = await webcrypto.subtle.importKey('pkcs8', der, algorithm, false, ['sign']);
  return {
    signature: { issuer: subjectName, signingKey, signingAlgorithm: algorithm },
    keyIdentifier: await x509.AuthorityKeyIdentifierExtension.create(publicKey),
    end: notAfter,
  };
}

/** Generates a private key, and a certificate for it that the CA signs. */
export async function issue(
  authority: Credentials,
  request: CertificateRequest,
  now = Date.now(),
): Promise<Credentials> {
  const { name, hosts = [], days } = request;
  const { signature, keyIdentifier, end } = await signerOf(authority);
  const { notBefore, notAfter } = validity(days, now);
  const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;
  const names = hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const);
  const keys = await newKeys();
  const certificate = await x509.X509CertificateGenerator.create({
    ...signature,
    notBefore,
    notAfter: notAfter < end ? notAfter : end,
    serialNumber: newSerial(),
    subject: [{ CN: [name] }],
    publicKey: keys.publicKey,
    extensions: [
      keyIdentifier,
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      // Members connect to each other, so a server certificate needs clientAuth too.
      new x509.ExtendedKeyUsageExtension(names.length > 0 ? [serverAuth, clientAuth] : [clientAuth]),
      ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
    ],
  });
  return credentialsOf(certificate, keys);
}

/**
 * A list never loses an entry, so their count serves as its number. A list from an old copy of the CA's directory then
 * does not pass for the newer one.
 */
function listNumber(count: number): x509.Extension {
  return new x509.Extension('2.5.29.20', false, derOfInteger(count));
}

/** Creates a CRL with `certs` and the entries of the CRL `before`. It expires with the CA. */
export async function revocationList(
  authority: Credentials,
  certs: readonly string[],
  before?: string,
): Promise<string> {
  const { signature, keyIdentifier, end } = await signerOf(authority);
  const revoked = [
    ...(before === undefined ? [] : new x509.X509Crl(before).entries),
    ...certs.map((cert) => new x509.X509Certificate(cert)),
  ];
  const serials = [...new Set(revoked.map(({ serialNumber }) => serialNumber))];
  const { notBefore } = validity(0, Date.now());
  const list = await x509.X509CrlGenerator.create({
    ...signature,
    thisUpdate: notBefore,
    nextUpdate: end,
    extensions: [keyIdentifier, listNumber(serials.length)],
    entries: serials.map((serialNumber) => ({
      serialNumber,
      revocationDate: notBefore,
      reason: x509.X509CrlReason.privilegeWithdrawn,
    })),
  });
  return `${x509.PemConverter.encode(list.rawData, 'X509 CRL')}\n`;
}

/** True if the CRL lists the certificate's serial number. Serials are random, so those of other CAs do not collide. */
export const isRevoked = (list: string, cert: string): boolean =>
  new x509.X509Crl(list).findRevoked(new x509.X509Certificate(cert)) !== null;

/** The serial numbers that a CRL revokes. Undefined unless the CA with the certificate `ca` has signed it. */
export async function revokedBy(ca: string, list: string): Promise<string[] | undefined> {
  const crl = new x509.X509Crl(list);
  const isSigned = await crl.verify({ publicKey: new x509.X509Certificate(ca) });
  return isSigned ? crl.entries.map(({ serialNumber }) => serialNumber) : undefined;
}

/** A localhost certificate from a new CA, whose key is discarded. */
export async function localCredentials(): Promise<Credentials & { readonly ca: string }> {
  const authority = await createAuthority(365);
  const request = { name: 'localhost', hosts: ['localhost', '127.0.0.1', '::1'], days: 365 };
  return { ...(await issue(authority, request)), ca: authority.cert };
}
