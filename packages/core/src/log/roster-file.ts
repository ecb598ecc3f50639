// The file of a roster (zab/roster.ts), beside the epochs. The same text travels between leader and learners: the key in
// hexadecimal, the ids of the servers and a checksum, separated by blanks.

import { crc32, decodeText, encodeText } from '@corral/protocol';
import type { Files } from './files.ts';

export const rosterFile = 'roster';

export interface RosterRecord {
  /** The secret behind session passwords; empty until a leader has supplied one. */
  readonly key: string;
  /** Servers that ran Corral when they last joined a leader, in ascending order. */
  readonly corral: readonly number[];
}

export const emptyRoster: RosterRecord = { key: '', corral: [] };

const bytesMax = 65536;

export function formatRoster({ key, corral }: RosterRecord): string {
  const text = [key, ...corral].join(' ');
  return `${text} ${crc32(encodeText(text))}`;
}

/** Returns undefined when the bytes are no roster. */
export function parseRoster(bytes: Uint8Array): RosterRecord | undefined {
  if (bytes.length > bytesMax) return undefined;
  const text = decodeText(bytes, 0, bytes.length);
  const [key, ...numbers] = text.split(' ');
  const record = { key, corral: numbers.slice(0, -1).map(Number) };
  return /^([0-9a-f]{64})?$/.test(key) && formatRoster(record) === text ? record : undefined;
}

/**
 * A damaged file counts as missing, with a note. That may cost sessions, but never data. `newKey` is for a standalone
 * server, which stores it if it finds no other.
 */
export function restoreRoster(files: Files, dir: string, newKey = ''): { roster: RosterRecord; notes: string[] } {
  const path = `${dir}/${rosterFile}`;
  const found = files.list(dir).includes(rosterFile)
    ? parseRoster(files.read(path, 0, Math.min(bytesMax, files.size(path))))
    : emptyRoster;
  const notes = found === undefined ? [`${path} is damaged: sessions expire unless another member has their key`] : [];
  let roster = found ?? emptyRoster;
  if (roster.key === '' && newKey !== '') {
    roster = { key: newKey, corral: [] };
    files.writeDurably(path, encodeText(formatRoster(roster)));
  }
  return { roster, notes };
}
