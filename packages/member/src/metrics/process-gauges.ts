// File descriptor usage, and the connection limit that follows from it.

import { readFileSync, readdirSync } from 'node:fs';

/** Descriptors reserved for the log, snapshots, peers and the admin server. */
const descriptorsKept = 512;

/**
 * Caps maxCnxns (0 is unlimited) so that clients cannot exhaust the descriptors; the server halts if it cannot open a
 * log.
 */
export function clientsMax(configured: number, descriptors = processGauges().max_file_descriptor_count): number {
  if (descriptors < 0) return configured;
  const possible = Math.max(Math.floor(descriptors / 2), descriptors - descriptorsKept);
  return configured === 0 ? possible : Math.min(configured, possible);
}

/** The number of open file descriptors and their limit; -1 if the platform does not report them. */
export function processGauges(): { open_file_descriptor_count: number; max_file_descriptor_count: number } {
  if (process.platform !== 'linux') return { open_file_descriptor_count: -1, max_file_descriptor_count: -1 };
  const limit = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'));
  return {
    open_file_descriptor_count: readdirSync('/proc/self/fd').length,
    max_file_descriptor_count: limit === null ? -1 : Number(limit[1]),
  };
}
