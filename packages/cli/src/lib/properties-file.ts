// Reads a file of Java properties, such as zoo.cfg.

import { PropertySyntaxError, parseProperties } from '@corral/config';
import { decodeCommented } from '@corral/text';
import { UsageError } from './exit-codes.ts';

/** Throws a UsageError that names the line if the syntax or the encoding is wrong. */
export function decodeProperties(
  name: string,
  bytes: Uint8Array,
): { readonly text: string; readonly entries: ReturnType<typeof parseProperties> } {
  const text = decodeCommented(bytes);
  try {
    return { text, entries: parseProperties(text) };
  } catch (error) {
    if (!(error instanceof PropertySyntaxError)) throw error;
    throw new UsageError(`${name}:${error.line}: ${error.message}`, { cause: error });
  }
}
