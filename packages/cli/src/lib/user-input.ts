// Strict readers for files that users write. Ambiguous input is refused.

import { EncodingError, decodeText, isGarbled, splitLines } from '@corral/text';
import type { InvalidText } from '@corral/text';
import type { Context } from './context.ts';
import { UsageError } from './exit-codes.ts';
import { oneLine } from './terminal.ts';

export const warn = ({ stderr }: Context, problem: string): void => void stderr.write(`warning: ${oneLine(problem)}\n`);

/** Rethrows any error of `read` as a UsageError prefixed with `where`. */
export function located<T>(where: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new UsageError(`${where}: ${(error as Error).message}`, { cause: error });
  }
}

/** Decodes UTF-8, or UTF-16 with a byte order mark. CR-only line endings are converted to LF. */
export function decodeFile(name: string, bytes: Uint8Array, invalid?: InvalidText): string {
  if (Buffer.from(bytes.subarray(0, 4)).toString() === 'ZKSN')
    throw new UsageError(`${name} is a snapshot, not text: pass its path to import, sync, diff, du or export`);
  try {
    const text = decodeText(name, bytes, invalid);
    return text.includes('\n') ? text : text.replaceAll('\r', '\n');
  } catch (error) {
    throw error instanceof EncodingError ? new UsageError(error.message, { cause: error }) : error;
  }
}

/** Parses a file whose comments may have any encoding. `valuesOf` lists the texts that must be valid UTF-8. */
export async function parseCommented<T>(
  name: string,
  bytes: Uint8Array,
  parse: (text: string) => T | Promise<T>,
  valuesOf: (parsed: T) => readonly string[],
): Promise<T> {
  const text = decodeFile(name, bytes, 'mark');
  if (!isGarbled(text)) return parse(text);
  const requireUtf8 = (): void => void decodeFile(name, bytes);
  try {
    const parsed = await parse(text);
    if (valuesOf(parsed).some(isGarbled)) requireUtf8();
    return parsed;
  } catch (error) {
    requireUtf8(); // the likely cause
    throw error;
  }
}

/**
 * Normalizes a PEM file: OpenSSL accepts neither indentation nor CR line ends. Text outside the PEM blocks may have any
 * encoding.
 */
export const decodePem = (name: string, bytes: Uint8Array): string =>
  splitLines(decodeFile(name, bytes, 'mark'))
    .map((line) => line.trim())
    .join('\n');
