// A dynamic configuration file, as `cluster reconfig --members` and the shell's `reconfig -file` read it.

import { decodeProperties } from '../lib/properties-file.ts';

/** Parses the file into `key=value` entries, without `version`. */
export function entriesOfMembersFile(name: string, bytes: Uint8Array): string[] {
  const { entries } = decodeProperties(name, bytes);
  return entries.filter(({ key }) => key !== 'version').map(({ key, value }) => `${key}=${value}`);
}
