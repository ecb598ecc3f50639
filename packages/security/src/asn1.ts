// The ASN.1 structure of certificates and revocation lists.

import { createRequire } from 'node:module';
import type * as Forge from 'node-forge';

export type Node = Forge.asn1.Asn1;

const require = createRequire(import.meta.url);
export const library = (): typeof Forge.asn1 => require('node-forge/lib/asn1') as typeof Forge.asn1;

export const childrenOf = (node: Node): Node[] => node.value as Node[];
export const tagOf = (node: Node): number => node.tagClass | node.type;

/** node-forge tries to parse keys and signatures as ASN.1 by default, which costs an exception in each handshake. */
const opaqueBitStrings = { decodeBitStrings: false } as unknown as boolean;

/** `der` has one character for each byte. */
export const parseDer = (der: string): Node => library().fromDer(der, opaqueBitStrings);

/** The fields of the signed part of a certificate or CRL. */
export const fieldsOf = (der: Buffer): Node[] => childrenOf(childrenOf(parseDer(der.toString('latin1')))[0]);

export const tags = {
  integer: 2,
  utf8: 12,
  sequence: 16,
  printable: 19,
  teletex: 20,
  ia5: 22,
  utcTime: 23,
  time: 24,
  bmp: 30,
  /** The optional field `[0]`; the others follow. */
  optional: 0x80,
};
