// Converts between the values of the client protocol and their JSON.

import { isUtf8 } from 'node:buffer';
import { ProblemError } from '@corral/api';
import type { AclEntry, Encoding, Node, Stat as StatJson } from '@corral/api';
import { formatSessionId, formatZxid, permOfLetter, permText } from '@corral/protocol';
import type { Acl, Stat } from '@corral/protocol';

export const statJson = (stat: Stat): StatJson => ({
  ...stat,
  czxid: formatZxid(Number(stat.czxid)),
  mzxid: formatZxid(Number(stat.mzxid)),
  pzxid: formatZxid(Number(stat.pzxid)),
  ephemeralOwner: stat.ephemeralOwner === 0n ? null : formatSessionId(stat.ephemeralOwner),
});

/** The `cdrwa` text of every permission mask, precomputed because an ACL may have thousands of entries. */
const permTexts = Array.from({ length: 32 }, (_, bits) => permText(bits));

export const aclEntryJson = ({ perms, id }: Acl): AclEntry => ({
  scheme: id.scheme ?? '',
  id: id.id ?? '',
  perms: permTexts[perms & 31],
});

export const aclOf = (entries: readonly AclEntry[]): Acl[] =>
  entries.map(({ scheme, id, perms }) => ({
    perms: [...permOfLetter].reduce((bits, [letter, bit]) => (perms.includes(letter) ? bits | bit : bits), 0),
    id: { scheme, id },
  }));

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Text if the data is UTF-8 without a zero byte, and base64 otherwise. */
export function contentJson(
  data: Uint8Array | null,
  masked: boolean,
  wanted?: Encoding,
): Pick<Node, 'data' | 'encoding' | 'masked'> {
  if (masked || data === null) return { data: null, encoding: wanted ?? 'utf8', masked };
  const bytes = asBuffer(data);
  const encoding = wanted ?? (isUtf8(bytes) && !bytes.includes(0) ? 'utf8' : 'base64');
  return { data: bytes.toString(encoding), encoding, masked };
}

/** Decodes a request's `data` to bytes. Throws ProblemError where Node would silently drop or replace characters. */
export function bytesOf({ data, encoding }: { data: string | null; encoding: Encoding }): Uint8Array | null {
  if (data === null) return null;
  const bytes = Buffer.from(data, encoding);
  if (encoding === 'base64' ? bytes.toString(encoding) === data : !/\p{Surrogate}/u.test(data)) return bytes;
  const expected =
    encoding === 'base64' ? 'base64 with padding and without whitespace' : 'text without lone surrogates';
  throw new ProblemError('BadRequest', `data: expected ${expected}`);
}

/** Encodes a paging position as an opaque cursor. */
export const cursorOf = (parts: readonly (string | number)[]): string =>
  Buffer.from(JSON.stringify(parts)).toString('base64url');

/** The parts of a cursor, which must be of the same types as `like`. Throws ProblemError. */
export function partsOfCursor<T extends readonly (string | number)[]>(cursor: string, like: T): T {
  try {
    const parts = JSON.parse(Buffer.from(cursor, 'base64url').toString()) as unknown[];
    const fits = (part: unknown, i: number): boolean =>
      typeof like[i] === 'string' ? typeof part === 'string' : Number.isSafeInteger(part) && (part as number) >= 0;
    if (parts.length === like.length && parts.every(fits)) return parts as unknown as T;
  } catch {
    // An undecodable cursor falls through to the BadRequest below.
  }
  throw new ProblemError('BadRequest', 'query.cursor: expected `next` of an earlier response to the same query');
}
