// Strict readers for files that users write. Ambiguous input is refused.

import { decodeCommented, splitLines } from '@corral/text';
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

/**
 * Normalizes a PEM file: OpenSSL accepts neither indentation nor CR line ends. Text outside the PEM blocks may have any
 * encoding.
 */
export const decodePem = (bytes: Uint8Array): string =>
  splitLines(decodeCommented(bytes))
    .map((line) => line.trim())
    .join('\n');
