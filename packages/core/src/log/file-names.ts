// Names of data files: log.<zxid of the first record> and snapshot.<zxid>[.gz|.snappy], in hex. Others are ignored.

import { isSafeZxid, zxidHex } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { HistoryDirs } from './files.ts';

export interface NamedFile {
  readonly name: string;
  readonly zxid: Zxid;
}

const logName = /^log\.([0-9a-f]{1,16})$/i;
const snapshotName = /^snapshot\.([0-9a-f]{1,16})(?:\.(?:gz|snappy))?$/i;

export const logFileName = (firstZxid: Zxid): string => `log.${zxidHex(firstZxid)}`;
export const snapshotFileName = (zxid: Zxid, compression: 'none' | 'gz' = 'none'): string =>
  `snapshot.${zxidHex(zxid)}${compression === 'gz' ? '.gz' : ''}`;

/** Log files among the names, oldest first. */
export const logFilesIn = (names: readonly string[]): NamedFile[] => named(names, logName);
/** Snapshots among the names, oldest first. */
export const snapshotsIn = (names: readonly string[]): NamedFile[] => named(names, snapshotName);

function named(names: readonly string[], pattern: RegExp): NamedFile[] {
  const found: NamedFile[] = [];
  for (const name of names) {
    const hex = pattern.exec(name)?.[1];
    if (hex === undefined) continue;
    const zxid = Number.parseInt(hex, 16);
    if (isSafeZxid(zxid)) found.push({ name, zxid });
  }
  return found.sort((a, b) => a.zxid - b.zxid || (a.name < b.name ? -1 : 1));
}

/**
 * Snapshots and logs in the order in which they can be removed: newest first, whatever their kind. A log that outlived the
 * snapshot which it continues would leave a hole in the history if the removal were interrupted.
 */
export function newestFirst(
  { snapDir, logDir }: HistoryDirs,
  snapshots: readonly NamedFile[],
  logs: readonly NamedFile[],
): (NamedFile & { readonly dir: string })[] {
  const all = [...logs.map((log) => ({ ...log, dir: logDir })), ...snapshots.map((one) => ({ ...one, dir: snapDir }))];
  return all.sort((a, b) => a.zxid - b.zxid).reverse();
}

/** The logs that may hold transactions after `zxid`: the last one that starts at or before it, and all later ones. */
export function logsAfter(logs: readonly NamedFile[], zxid: Zxid): NamedFile[] {
  const older = logs.filter((log) => log.zxid <= zxid);
  return [...older.slice(-1), ...logs.filter((log) => log.zxid > zxid)];
}
