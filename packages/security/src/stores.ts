// Opens key stores and trust stores, and chooses a key and its chain.

import type { KeyObject, X509Certificate } from 'node:crypto';
import { decodeCommented } from '@corral/text';
import { PasswordError, readJks, readPem, readPkcs12 } from './store-formats.ts';
import type { Store } from './store-formats.ts';
import { readSecurityFile, unusable } from './watched-files.ts';

export interface StoreFile {
  readonly file: string;
  readonly type?: 'PEM' | 'PKCS12' | 'JKS' | 'BCFKS' | 'auto';
  readonly password?: string | undefined;
}

export interface KeyPair {
  readonly pem: { readonly key: string | Buffer; readonly cert: string };
  /** The certificate of the key, then its issuers. */
  readonly chain: readonly X509Certificate[];
}

const conversion =
  'BCFKS is not supported. Convert it: keytool -importkeystore -srckeystore FILE -srcstoretype BCFKS -providerpath ' +
  'bc-fips.jar -providerclass org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider -destkeystore store.p12 ' +
  '-deststoretype PKCS12';

/** All certificates of a file. Throws ConfigError when it has none or cannot be read. */
export const readCertificates = (store: StoreFile): readonly X509Certificate[] => open(store).certificates;

/** The store's trusted entries as in Java, or all its certificates if it has none. Throws ConfigError. */
export function readTrusted(store: StoreFile): readonly X509Certificate[] {
  const { trusted, certificates } = open(store);
  return trusted.length > 0 ? trusted : certificates;
}

/** All key pairs of a store, at least one: latest expiry first, and those that are not yet valid last. */
export function readKeyPairs(store: StoreFile): KeyPair[] {
  const { certificates, keys: readKeys } = open(store);
  const keys = decoded(store, () => readableKeys(readKeys));
  if (keys.length === 0)
    throw unusable(store.file, 'holds no private key; a PEM key store is key and certificate in one file');
  const isEarly = ({ validFrom }: X509Certificate): number => Number(Date.parse(validFrom) > Date.now());
  const byEnd = certificates.toSorted(
    (a, b) => isEarly(a) - isEarly(b) || Date.parse(b.validTo) - Date.parse(a.validTo),
  );
  const pairs = byEnd.flatMap((leaf) => {
    const key = keys.find((one) => leaf.checkPrivateKey(one));
    if (key === undefined) return [];
    const chain = new Set([leaf]);
    for (const link of chain)
      chain.add(byEnd.find((issuer) => link.checkIssued(issuer) && link.verify(issuer.publicKey)) ?? link);
    return { pem: { key: key.export({ format: 'pem', type: 'pkcs8' }), cert: [...chain].join('') }, chain: [...chain] };
  });
  if (pairs.length > 0) return pairs;
  throw unusable(store.file, 'the private key does not belong to any certificate in this file');
}

/** Decrypts a store's keys, skipping those with another password. Throws only if no key can be read. */
function readableKeys(readers: Store['keys']): KeyObject[] {
  const keys: KeyObject[] = [];
  for (const read of readers) {
    try {
      keys.push(read());
    } catch (error) {
      if (keys.length === 0 && read === readers.at(-1)) throw error;
    }
  }
  return keys;
}

function open(store: StoreFile): Store {
  const { file, type = 'auto', password = '' } = store;
  if (type === 'BCFKS' || (type === 'auto' && /\.bcfks$/i.test(file))) throw unusable(file, conversion);
  const bytes = readSecurityFile(file);
  const text = decodeCommented(bytes);
  const found = typeOf(bytes, text);
  if (found === undefined) throw unusable(file, 'is neither PEM, PKCS12 nor JKS');
  // Java reads JKS and PKCS12 under either name, and keytool writes PKCS12 into files named *.jks.
  if (type !== 'auto' && (type === 'PEM') !== (found === 'PEM')) throw unusable(file, `is ${found}, not ${type}`);
  const content = decoded(store, () =>
    found === 'PEM' ? readPem(text, password) : (found === 'JKS' ? readJks : readPkcs12)(bytes, password),
  );
  if (content.certificates.length === 0) throw unusable(file, 'holds no certificate');
  return content;
}

function typeOf(bytes: Buffer, text: string): 'PEM' | 'PKCS12' | 'JKS' | undefined {
  if (bytes.length > 4 && bytes.readUInt32BE() === 0xfeedfeed) return 'JKS';
  if (text.includes('-----BEGIN ')) return 'PEM';
  return bytes[0] === 0x30 ? 'PKCS12' : undefined;
}

function decoded<T>({ file, password = '' }: StoreFile, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof PasswordError))
      throw unusable(file, `is damaged or uses an unsupported format (${(error as Error).message})`);
    const cause = password === '' ? 'it needs a password' : 'the password is wrong';
    // Only one line end is removed from a password file, because a password may end with a space.
    const hint = /\s$/.test(password)
      ? '. The password ends with white space: is there a blank or an empty line too many?'
      : '';
    throw unusable(file, `${cause}, or the file is damaged (${error.message})${hint}`);
  }
}
