// A dynamic configuration file, as `cluster reconfig --members` and the shell's `reconfig -file` read it.

import { PropertySyntaxError, parseProperties } from '@corral/config';
import { UsageError } from '../lib/exit-codes.ts';
import { decodeFile } from '../lib/user-input.ts';

/** Parses the file into `key=value` entries, without `version`. */
export function entriesOfMembersFile(name: string, bytes: Uint8Array): string[] {
  try {
    const entries = parseProperties(decodeFile(name, bytes, 'latin1'));
    return entries.filter(({ key }) => key !== 'version').map(({ key, value }) => `${key}=${value}`);
  } catch (error) {
    if (!(error instanceof PropertySyntaxError)) throw error;
    throw new UsageError(`${name}:${error.line}: ${error.message}`, { cause: error });
  }
}
