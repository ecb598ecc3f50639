// Parses PEM, JKS and PKCS12 stores entry by entry. It avoids the whole-file readers of node-forge and jks-js, where
// one entry that they cannot decode fails the whole file.

import { X509Certificate, createDecipheriv, createHash, createHmac, createPrivateKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { createRequire } from 'node:module';
import { splitLines } from '@corral/text';
import type * as Jks from 'jks-js';
import type * as Forge from 'node-forge';

const require = createRequire(import.meta.url);
const forge = (): typeof Forge => require('node-forge') as typeof Forge;

export interface Store {
  readonly certificates: readonly X509Certificate[];
  /** The certificates that keytool lists as trustedCertEntry. */
  readonly trusted: readonly X509Certificate[];
  /** The private keys, decrypted on demand: a trust store needs none, and each may have its own password. */
  readonly keys: readonly (() => KeyObject)[];
}

/** A failure that a wrong password can cause. */
export class PasswordError extends Error {}

function withPassword<T>(decrypt: () => T): T {
  try {
    return decrypt();
  } catch (error) {
    throw new PasswordError((error as Error).message, { cause: error });
  }
}

/** The PEM blocks whose label ends with `label`. Truncated blocks are included, so that they cause an error. */
export function pemBlocks(text: string, label: string): string[] {
  const begin = new RegExp(`^-----BEGIN [A-Z\\d ]*${label}-----`);
  const unindented = splitLines(text)
    .map((line) => line.trim())
    // Drop blank lines, except after DEK-Info: OpenSSL treats a blank line as the end of the PEM headers.
    .filter((line, at, all) => line !== '' || all[at - 1]?.startsWith('DEK-Info:'))
    .join('\n');
  return unindented.split(/(?=-----BEGIN )/).filter((block) => begin.test(block));
}

export const readPem = (text: string, passphrase: string): Store => ({
  certificates: pemBlocks(text, 'CERTIFICATE').map((block) => new X509Certificate(block)),
  trusted: [],
  keys: pemBlocks(text, 'PRIVATE KEY').map(
    (key) => () =>
      key.includes('ENCRYPTED') ? withPassword(() => decryptedPem(key, passphrase)) : createPrivateKey(key),
  ),
});

function decryptedPem(key: string, passphrase: string): KeyObject {
  if (key.startsWith('-----BEGIN ENCRYPTED')) {
    const info = parse(Buffer.from(key.split('-----')[2], 'base64').toString('latin1'));
    // OpenSSL 3 cannot decrypt keys that use 40-bit RC2, or MD5 with DES (once its default).
    if (oidOf(child(info, 0)) === md5AndDes || isType(child(info, 0), 'pbewithSHAAnd40BitRC2-CBC'))
      return shroudedKey(info, passphrase);
  }
  return createPrivateKey({ key, passphrase });
}

const md5AndDes = '1.2.840.113549.1.5.3';
const trustedKeyUsage = '2.16.840.1.113894.746875.1.1';

// node-forge represents bytes as Latin-1 strings.
type Node = Forge.asn1.Asn1;
const parse = (bytes: string): Node => forge().asn1.fromDer(bytes);
/** Parses DER, ignoring trailing bytes such as a newline as Java does. node-forge's types lack this option. */
const parseStart = (bytes: string): Node => forge().asn1.fromDer(bytes, { parseAllBytes: false } as unknown as boolean);
const octets = ({ value }: Node): string => (typeof value === 'string' ? value : value.map(octets).join(''));
const bufferOf = (bytes: string): Buffer => Buffer.from(bytes, 'latin1');
const pkcs8Key = (key: Buffer): KeyObject => createPrivateKey({ key, format: 'der', type: 'pkcs8' });
const keyOf = (node: Node): KeyObject => pkcs8Key(bufferOf(forge().asn1.toDer(node).getBytes()));
const shroudedKey = (info: Node, password: string): KeyObject =>
  keyOf(decrypted(child(info, 0), child(info, 1), password));

function child(node: Node, ...path: number[]): Node {
  return path.reduce(({ value }, index) => {
    if (typeof value === 'string' || index >= value.length)
      throw new Error('unexpected ASN.1 structure in the key or trust store');
    return value[index];
  }, node);
}

/** The object identifier with which a sequence begins. */
const oidOf = (node: Node): string => forge().asn1.derToOid(octets(child(node, 0)));
const isType = (node: Node, name: string): boolean => oidOf(node) === forge().pki.oids[name];

export function readJks(bytes: Buffer, password: string): Store {
  const { parseJks } = require('jks-js') as typeof Jks;
  // Parse without the password first, to tell a corrupt JKS file from a wrong password.
  const entries = parseJks(bytes, '');
  withPassword(() => parseJks(bytes, password));
  const certificates = entries.flatMap((entry) => ('chain' in entry ? entry.chain : [entry.cert]));
  return {
    certificates: certificates.map(({ value }) => new X509Certificate(value)),
    trusted: entries.flatMap((entry) => ('chain' in entry ? [] : [new X509Certificate(entry.cert.value)])),
    keys: entries.flatMap((entry) => ('chain' in entry ? [() => jksKey(entry.protectedPrivateKey, password)] : [])),
  };
}

const sha1Bytes = 20;

/** Decrypts a JKS key: salt, key XORed with chained SHA-1 hashes, checksum. jks-js handles only RSA, DSA and EC. */
function jksKey(info: Buffer, password: string): KeyObject {
  const data = bufferOf(octets(child(parse(info.toString('latin1')), 1)));
  const secret = Buffer.from(password, 'utf16le').swap16();
  const hash = (bytes: Buffer): Buffer => createHash('sha1').update(secret).update(bytes).digest();
  const key = data.subarray(sha1Bytes, -sha1Bytes);
  let pad = data.subarray(0, sha1Bytes);
  for (let at = 0; at < key.length; at++) {
    if (at % sha1Bytes === 0) pad = hash(pad);
    key[at] ^= pad[at % sha1Bytes];
  }
  if (!hash(key).equals(data.subarray(-sha1Bytes))) throw new PasswordError('the private key cannot be decrypted');
  return pkcs8Key(key);
}

/** Parses a PKCS12 store (RFC 7292). Entries other than private keys and certificates are skipped. */
export function readPkcs12(bytes: Buffer, password: string): Store {
  const pfx = parseStart(bytes.toString('latin1'));
  if (child(pfx, 0).value !== '\x03') throw new Error('the file is DER, but not PKCS12; convert it to PEM');
  const content = octets(child(pfx, 1, 1));
  if (pfx.value.length > 2) verifyMac(child(pfx, 2), content, password);
  const bags = (parse(content).value as Node[]).flatMap((safe) => {
    const body = child(safe, 1, 0);
    const list = isType(safe, 'data') ? parse(octets(body)) : decrypted(child(body, 1, 1), child(body, 1, 2), password);
    return list.value as Node[];
  });
  const valuesOf = (type: string): Node[] => bags.filter((bag) => isType(bag, type)).map((bag) => child(bag, 1, 0));
  const certificates = bags.filter((bag) => isType(bag, 'certBag') && isType(child(bag, 1, 0), 'x509Certificate'));
  const certificateOf = (bag: Node): X509Certificate => new X509Certificate(bufferOf(octets(child(bag, 1, 0, 1))));
  const isTrusted = (bag: Node): boolean =>
    bag.value.length > 2 && (child(bag, 2).value as Node[]).some((attribute) => oidOf(attribute) === trustedKeyUsage);
  return {
    certificates: certificates.map(certificateOf),
    trusted: certificates.filter(isTrusted).map(certificateOf),
    keys: [
      ...valuesOf('keyBag').map((bag) => () => keyOf(bag)),
      ...valuesOf('pkcs8ShroudedKeyBag').map((bag) => () => shroudedKey(bag, password)),
    ],
  };
}

/** The password-based encryption API of node-forge, which its type declarations omit. */
interface Pbe {
  readonly maxIterations: number;
  getCipher(oid: string, parameters: Node, password: string): Forge.cipher.BlockCipher;
}
const pbe = (): Pbe => (forge().pki as unknown as { pbe: Pbe }).pbe;

function iterationsOf(node: Node): number {
  const iterations = parseInt(bufferOf(octets(node)).toString('hex'), 16);
  if (iterations > pbe().maxIterations)
    throw new Error(`key derivation needs ${iterations} iterations; the limit is ${pbe().maxIterations}`);
  return iterations;
}

/** Adapts a Node hash to the interface of node-forge, which lacks some algorithms. */
function digestOf(name: string): Forge.md.MessageDigest {
  let hash = createHash(name);
  const digest = {
    digestLength: hash.digest().length,
    blockLength: /384|512/.test(name) ? 128 : 64,
    start: () => (hash = createHash(name)),
    update: (bytes: string) => hash.update(bytes, 'latin1'),
    digest: () => forge().util.createBuffer(hash.digest('binary')),
  };
  return digest as unknown as Forge.md.MessageDigest;
}

function verifyMac(mac: Node, content: string, password: string): void {
  const { pkcs12, util } = forge();
  const algorithm = child(mac, 0, 0);
  const name = ['sha1', 'sha224', 'sha256', 'sha384', 'sha512', 'sha512-224', 'sha512-256', 'md5'].find((hash) =>
    isType(algorithm, hash),
  );
  if (name === undefined)
    throw new Error(`unknown MAC algorithm ${oidOf(algorithm)}; export the store with HMAC-SHA256 instead`);
  const iterations = mac.value.length > 2 ? iterationsOf(child(mac, 2)) : 1;
  const digest = digestOf(name);
  const salt = util.createBuffer(octets(child(mac, 1)));
  const key = pkcs12.generateKey(password, salt, 3, iterations, digest.digestLength, digest);
  const actual = createHmac(name, bufferOf(key.getBytes())).update(content, 'latin1').digest();
  if (!actual.equals(bufferOf(octets(child(mac, 0, 1)))))
    throw new PasswordError('the PKCS12 integrity check (MAC) failed');
}

function decrypted(algorithm: Node, data: Node, password: string): Node {
  if (oidOf(algorithm) === md5AndDes) return decryptedDes(child(algorithm, 1), data, password);
  // PBES2 takes the password in UTF-8, the older schemes in UTF-16.
  const secret = isType(algorithm, 'pkcs5PBES2') ? Buffer.from(password).toString('latin1') : password;
  const cipher = pbe().getCipher(oidOf(algorithm), child(algorithm, 1), secret);
  cipher.update(forge().util.createBuffer(octets(data)));
  if (!cipher.finish()) throw new PasswordError('a PKCS12 entry cannot be decrypted');
  return withPassword(() => parse(cipher.output.getBytes()));
}

/** Decrypts PBES1 with MD5 and DES (RFC 8018). Triple DES with one repeated key stands in for DES. */
function decryptedDes(parameters: Node, data: Node, password: string): Node {
  let derived: Buffer = Buffer.concat([Buffer.from(password), bufferOf(octets(child(parameters, 0)))]);
  for (let left = iterationsOf(child(parameters, 1)); left > 0; left--)
    derived = createHash('md5').update(derived).digest();
  const cipher = createDecipheriv('des-ede3-cbc', Buffer.alloc(24, derived.subarray(0, 8)), derived.subarray(8));
  return withPassword(() => parse(cipher.update(octets(data), 'latin1', 'latin1') + cipher.final('latin1')));
}
