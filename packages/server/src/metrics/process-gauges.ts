// Gauges about the process rather than the service.

import { readFileSync, readdirSync } from 'node:fs';

/** Kept free of clients: for the log and snapshots, other members, and the admin server. */
const descriptorsKept = 512;

/**
 * How many clients may be connected, where `configured` allows so many (0: any number): without a file descriptor for its
 * log a server cannot go on.
 */
export function clientsMax(configured: number, descriptors = processGauges().max_file_descriptor_count): number {
  if (descriptors < 0) return configured;
  const possible = Math.max(Math.floor(descriptors / 2), descriptors - descriptorsKept);
  return configured === 0 ? possible : Math.min(configured, possible);
}

/** File descriptors in use and allowed; -1 where the system does not tell. */
export function processGauges(): { open_file_descriptor_count: number; max_file_descriptor_count: number } {
  if (process.platform !== 'linux') return { open_file_descriptor_count: -1, max_file_descriptor_count: -1 };
  const limit = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'));
  return {
    open_file_descriptor_count: readdirSync('/proc/self/fd').length,
    max_file_descriptor_count: limit === null ? -1 : Number(limit[1]),
  };
}
