// Helpers for the commands that read data directories without a server.

import { existsSync, readdirSync } from 'node:fs';
import type { DataDirectories, Diagnosis } from '@corral/doctor';
import { readZxid } from '@corral/history';
import { UsageError } from './exit-codes.ts';

/** Throws UsageError for a missing directory, so that a typo is not mistaken for empty data. */
export function existing(directories: DataDirectories): DataDirectories {
  for (const dir of [directories.dataDir, directories.dataLogDir]) {
    if (dir !== undefined && !existsSync(dir)) throw new UsageError(`the data directory ${dir} does not exist`);
  }
  return directories;
}

/**
 * True if there are no logs and no dataLogDir was given. The transactions after the last snapshot are then probably in
 * another directory.
 */
export function missesLogs({ dataLogDir }: DataDirectories, { logDir }: Diagnosis): boolean {
  return dataLogDir === undefined && existsSync(logDir) && !readdirSync(logDir).some((name) => name.startsWith('log.'));
}

export function parseZxid(text: string): number {
  const zxid = readZxid(text);
  if (typeof zxid === 'string') throw new UsageError(zxid);
  return zxid;
}

/** For --unchanged-since, which stands beside --at, where `1d` is a day. */
export function parseGuardZxid(text: string): number {
  if (!/^\d{1,2}d$/.test(text)) return parseZxid(text);
  throw new UsageError(`"${text}" looks like an age, but a zxid is expected: write 0x${text} if it is one`);
}
