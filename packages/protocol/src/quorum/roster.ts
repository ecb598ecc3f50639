// The roster, as stored and sent: the session-password key in hex, the ids of members that run Corral, and a checksum,
// separated by blanks. A later release may put `name=value` fields before the checksum. They are ignored, except that
// `format` must be 1. None is written yet, because release 8e65f7d rejects them.

import { crc32 } from '../checksums/crc32.ts';
import { decodeText, encodeText } from '../jute/text.ts';

export interface RosterRecord {
  /** The secret from which session passwords are derived; empty until a leader has supplied one. */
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

/** Parses the roster (session password key and Corral members); undefined unless it is valid and of format 1. */
export function parseRoster(bytes: Uint8Array): RosterRecord | undefined {
  if (bytes.length > rosterBytesMax) return undefined;
  const text = decodeText(bytes, 0, bytes.length);
  const match = /^(([0-9a-f]{64}|)((?: -?\d+)*)((?: [a-z]\w*=\S*)*)) (-?\d+)$/.exec(text);
  if (match === null) return undefined;
  const [, body, key, ids, fields, checksum] = match;
  if (checksum !== String(crc32(encodeText(body))) || / format=(?!1( |$))/.test(fields)) return undefined;
  const corral = ids.split(' ').slice(1).map(Number);
  return corral.join(' ') === ids.slice(1) ? { key, corral } : undefined;
}
