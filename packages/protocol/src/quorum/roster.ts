// A roster as Corral's members store and exchange it: the key in hexadecimal, the ids of the servers and a checksum,
// separated by blanks.

import { crc32 } from '../checksums/crc32.ts';
import { decodeText, encodeText } from '../jute/text.ts';

export interface RosterRecord {
  /** The secret behind session passwords; empty until a leader has supplied one. */
  readonly key: string;
  /** Servers that ran Corral when they last joined a leader, in ascending order. */
  readonly corral: readonly number[];
}

export const emptyRoster: RosterRecord = { key: '', corral: [] };

export const rosterBytesMax = 65536;

export function formatRoster({ key, corral }: RosterRecord): string {
  const text = [key, ...corral].join(' ');
  return `${text} ${crc32(encodeText(text))}`;
}

/** Returns undefined when the bytes are no roster. */
export function parseRoster(bytes: Uint8Array): RosterRecord | undefined {
  if (bytes.length > rosterBytesMax) return undefined;
  const text = decodeText(bytes, 0, bytes.length);
  const [key, ...numbers] = text.split(' ');
  const record = { key, corral: numbers.slice(0, -1).map(Number) };
  return /^([0-9a-f]{64})?$/.test(key) && formatRoster(record) === text ? record : undefined;
}
