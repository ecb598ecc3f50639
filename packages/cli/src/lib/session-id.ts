// The id of a session on the command line.

import { UsageError } from './exit-codes.ts';
import { hex } from './output.ts';

/** Parses a session id in hex, with or without 0x. */
export function parseSession(text: string): string {
  const [, digits] = /^(?:0x)?([0-9a-f]{1,16})$/i.exec(text) ?? [];
  if (digits === undefined) throw new UsageError(`"${text}" is not a session such as 0x100000a2b3c0001`);
  return hex(BigInt(`0x${digits}`));
}
