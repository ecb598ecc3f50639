// Helpers for the commands that read data directories without a server.

import { existsSync, readdirSync } from 'node:fs';
import type { DataDirectories, Diagnosis } from '@corral/server';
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

/** A zxid in hex, with or without 0x. */
export function parseZxid(text: string): number {
  const digits = text.replace(/^0x/i, '');
  const value = /^[0-9a-f]{1,16}$/i.test(digits) ? Number.parseInt(digits, 16) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw new UsageError(`${text} is not a zxid: give it in hex, like 0x1f`);
  return value;
}
