// Writes a distinguished name as Java does.

import { childrenOf, library, tagOf, tags } from './asn1.ts';
import type { Node } from './asn1.ts';

/** Attribute names by OID, limited to those that RFC 2253 defines. */
const keywords = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
]);

export function nameText(name: Node): string {
  return childrenOf(name)
    .map((part) => childrenOf(part).map(attributeText).join('+'))
    .reverse()
    .join(',');
}

function attributeText(attribute: Node): string {
  const asn1 = library();
  const [type, value] = childrenOf(attribute);
  const oid = asn1.derToOid(type.value as string);
  const keyword = keywords.get(oid);
  const text = keyword === undefined ? undefined : textOf(value);
  if (text === undefined) return `${keyword ?? oid}=#${asn1.toDer(value).toHex()}`;
  const escaped = text
    .replace(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replace(/^[ \r]+|(?<![ \r])[ \r]+$/g, (blanks) => blanks.replace(/[ \r]/g, '\\$&'));
  return `${keyword}=${escaped}`;
}

function textOf(node: Node): string | undefined {
  if (typeof node.value !== 'string') return undefined;
  if (tagOf(node) === tags.utf8) return Buffer.from(node.value, 'latin1').toString();
  return [tags.printable, tags.teletex, tags.ia5, tags.bmp].includes(tagOf(node)) ? node.value : undefined;
}
