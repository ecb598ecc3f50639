// Reads the roster file, which lists the members that run Corral and holds the key for session passwords.

import { emptyRoster, encodeText, formatRoster, parseRoster, rosterBytesMax } from '@corral/protocol';
import type { RosterRecord } from '@corral/protocol';
import type { Files } from './files.ts';

export const rosterFile = 'roster';

/**
 * Reads the roster file, which holds the key for session passwords. A damaged file is logged and treated as missing,
 * which may cost sessions, but never data. A standalone server passes `newKey`, to be stored if no key is found.
 */
export function restoreRoster(files: Files, dir: string, newKey = ''): { roster: RosterRecord; notes: string[] } {
  const path = `${dir}/${rosterFile}`;
  const found = files.list(dir).includes(rosterFile)
    ? parseRoster(files.read(path, 0, Math.min(rosterBytesMax, files.size(path))))
    : emptyRoster;
  const notes =
    found === undefined
      ? [`${path} is damaged or not of format 1: sessions expire unless another member has their key`]
      : [];
  let roster = found ?? emptyRoster;
  if (roster.key === '' && newKey !== '') {
    roster = { key: newKey, corral: [] };
    files.writeDurably(path, encodeText(formatRoster(roster)));
  }
  return { roster, notes };
}
