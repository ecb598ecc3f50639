// One certificate revocation list (RFC 5280, section 5). Node passes lists to OpenSSL, but cannot read them.

import { constants, verify } from 'node:crypto';
import type { X509Certificate } from 'node:crypto';
import { childrenOf, fieldsOf, library, parseDer, tagOf, tags } from './asn1.ts';
import type { Node } from './asn1.ts';
import { nameText } from './distinguished-name.ts';

const oids = {
  subjectKey: '2.5.29.14',
  number: '2.5.29.20',
  delta: '2.5.29.27',
  scope: '2.5.29.28',
  authorityKey: '2.5.29.35',
  rsaPss: '1.2.840.113549.1.1.10',
};

/** The hash of each signature algorithm. RSA-PSS names a hash in its parameters, and EdDSA needs none. */
const hashes = new Map<string, string | null>([
  ['1.2.840.113549.1.1.5', 'sha1'],
  ['1.2.840.113549.1.1.11', 'sha256'],
  ['1.2.840.113549.1.1.12', 'sha384'],
  ['1.2.840.113549.1.1.13', 'sha512'],
  ['1.2.840.10045.4.1', 'sha1'],
  ['1.2.840.10045.4.3.2', 'sha256'],
  ['1.2.840.10045.4.3.3', 'sha384'],
  ['1.2.840.10045.4.3.4', 'sha512'],
  ['2.16.840.1.101.3.4.2.1', 'sha256'],
  ['2.16.840.1.101.3.4.2.2', 'sha384'],
  ['2.16.840.1.101.3.4.2.3', 'sha512'],
  ['1.3.101.112', null],
  ['1.3.101.113', null],
]);

const bytesOf = (node: Node): Buffer => Buffer.from(node.value as string, 'latin1');
const hexOf = (node: Node): string => library().toDer(node).toHex();
const oidOf = (node: Node): string => library().derToOid(node.value as string);
const withTag = (nodes: readonly Node[], ...wanted: number[]): Node[] =>
  nodes.filter((node) => wanted.includes(tagOf(node)));

/** A certificate's serial number, as `RevocationList.serials` spells it. */
export const serialOf = ({ raw }: X509Certificate): string => hexOf(withTag(fieldsOf(raw), tags.integer)[0]);

function timeOf(node: Node): number {
  const asn1 = library();
  const text = node.value as string;
  return (tagOf(node) === tags.utcTime ? asn1.utcTimeToDate(text) : asn1.generalizedTimeToDate(text)).getTime();
}

/** The extensions by OID, from the optional field with this number. */
function extensionsOf(fields: readonly Node[], field: number): Map<string, { isCritical: boolean; der: string }> {
  const extensions = withTag(fields, tags.optional + field)
    .flatMap(childrenOf)
    .flatMap(childrenOf)
    .map(childrenOf);
  return new Map(
    extensions.map((parts) => [
      oidOf(parts[0]),
      { isCritical: parts.length === 3 && parts[1].value !== '\0', der: parts.at(-1)!.value as string },
    ]),
  );
}

/** OpenSSL compares names whatever their case, spacing and string type. */
const comparable = (name: string): string => name.toLowerCase().replaceAll(/ +/g, ' ');

export class RevocationList {
  readonly pem: string;
  readonly issuer: string;
  readonly thisUpdate: number;
  /** Infinity if the list never expires. */
  readonly nextUpdate: number;
  readonly serials: ReadonlySet<string>;
  /** Tells apart the lists of a CA that divides its certificates among several. */
  readonly scope: string | undefined;
  /** Why OpenSSL would not use the list, whoever has signed it. */
  readonly flaw: string | undefined;
  /** The issuer in DER, as hexadecimal digits. */
  readonly issuerHex: string;
  readonly #keyId: string | undefined;
  readonly #number: bigint | undefined;
  readonly #signed: Buffer;
  readonly #algorithm: readonly Node[];
  readonly #signature: Buffer;
  readonly #verdicts = new Map<string, boolean>();

  /** Throws if `der` is no revocation list. */
  constructor(der: Buffer) {
    const [signed, algorithm, signature] = childrenOf(parseDer(der.toString('latin1')));
    const fields = childrenOf(signed);
    const [, issuer, ...revoked] = withTag(fields, tags.sequence);
    const times = withTag(fields, tags.utcTime, tags.time);
    this.pem = `-----BEGIN X509 CRL-----\n${der.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END X509 CRL-----\n`;
    this.thisUpdate = timeOf(times[0]);
    this.nextUpdate = times.length > 1 ? timeOf(times[1]) : Infinity;
    this.issuer = nameText(issuer);
    this.issuerHex = hexOf(issuer);
    const entries = revoked.flatMap(childrenOf).map(childrenOf);
    this.serials = new Set(entries.map(([serial]) => hexOf(serial)));
    this.#signed = Buffer.from(library().toDer(signed).getBytes(), 'latin1');
    this.#algorithm = childrenOf(algorithm);
    this.#signature = bytesOf(signature).subarray(1); // the first byte counts the unused bits

    const extensions = extensionsOf(fields, 0);
    const [key, number] = [oids.authorityKey, oids.number].map((oid) => {
      const extension = extensions.get(oid);
      return extension && parseDer(extension.der);
    });
    this.#keyId = key && (withTag(childrenOf(key), tags.optional).at(0)?.value as string | undefined);
    this.#number = number && BigInt(`0x${bytesOf(number).toString('hex')}`);
    this.scope = extensions.get(oids.scope)?.der;
    const unknown = [...extensions].find(
      ([oid, { isCritical }]) => isCritical && oid !== oids.scope && oid !== oids.authorityKey,
    );
    if (extensions.has(oids.delta)) this.flaw = 'is a delta list; use the complete one';
    else if (unknown !== undefined) this.flaw = `has the critical extension ${unknown[0]}, which is not supported`;
  }

  /** True if OpenSSL would take this for a list of that CA. Only then does it check the signature. */
  claims({ raw }: X509Certificate): boolean {
    const fields = fieldsOf(raw);
    const key = extensionsOf(fields, 3).get(oids.subjectKey);
    return this.#names(nameText(withTag(fields, tags.sequence)[3]), key && (parseDer(key.der).value as string));
  }

  hasIssuerOf(other: RevocationList): boolean {
    return this.#names(other.issuer, other.#keyId);
  }

  #names(name: string, keyId: string | undefined): boolean {
    const isSameKey = keyId === undefined || this.#keyId === undefined || keyId === this.#keyId;
    return isSameKey && comparable(name) === comparable(this.issuer);
  }

  /** `key` is a public key in PEM. A rare algorithm is left to OpenSSL, which checks it in each handshake. */
  isSignedWith(key: string): boolean {
    if (!this.#verdicts.has(key)) this.#verdicts.set(key, this.#verifies(key));
    return this.#verdicts.get(key)!;
  }

  #verifies(key: string): boolean {
    const [algorithm, parameters] = this.#algorithm;
    const isPss = oidOf(algorithm) === oids.rsaPss;
    try {
      const named = isPss ? withTag(childrenOf(parameters), tags.optional).flatMap(childrenOf).at(0) : undefined;
      const hash = hashes.get(oidOf(named === undefined ? algorithm : childrenOf(named)[0]));
      const padding = isPss && { padding: constants.RSA_PKCS1_PSS_PADDING };
      return hash === undefined || verify(hash, this.#signed, { key, ...padding }, this.#signature);
    } catch {
      return false; // a key of another type
    }
  }

  /** Compares two lists of one CA. */
  isNewerThan(other: RevocationList): boolean {
    const areNumbered = this.#number !== undefined && other.#number !== undefined;
    return areNumbered ? this.#number > other.#number : this.thisUpdate > other.thisUpdate;
  }
}

export const publicKeyOf = ({ publicKey }: X509Certificate): string =>
  publicKey.export({ type: 'spki', format: 'pem' }).toString();
