// The file of a roster (zab/roster.ts), beside the epochs. The same text travels from a leader to its learners: the key in
// hexadecimal, then the ids of the servers, separated by blanks.

import { decodeText, encodeText } from '@corral/protocol';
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

export const formatRoster = ({ key, corral }: RosterRecord): string => [key, ...corral].join(' ');

/** Returns undefined when the bytes are no roster. */
export function parseRoster(bytes: Uint8Array): RosterRecord | undefined {
  if (bytes.length > bytesMax) return undefined;
  const [key, ...sids] = decodeText(bytes, 0, bytes.length).trimEnd().split(' ');
  const isValid = /^([0-9a-f]{64})?$/.test(key) && sids.every((sid) => /^\d{1,16}$/.test(sid));
  return isValid ? { key, corral: sids.map(Number) } : undefined;
}

/** A damaged file counts as missing. That may cost sessions, but never data. */
export function readRosterFile(files: Files, dir: string): RosterRecord {
  if (!files.list(dir).includes(rosterFile)) return emptyRoster;
  return parseRoster(files.read(`${dir}/${rosterFile}`, 0, bytesMax)) ?? emptyRoster;
}

/** The roster of a standalone server, which takes `newKey` if it has none yet. */
export function ownRoster(files: Files, dir: string, newKey: string): RosterRecord {
  const found = readRosterFile(files, dir);
  if (found.key !== '' || newKey === '') return found;
  const roster = { key: newKey, corral: [] };
  files.writeDurably(`${dir}/${rosterFile}`, encodeText(formatRoster(roster)));
  return roster;
}
