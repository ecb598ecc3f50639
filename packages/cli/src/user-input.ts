// Strict readers for files that users write. Ambiguous input is refused.

import { EncodingError, decodeText, splitLines } from '@corral/server/text';
import type { InvalidText } from '@corral/server/text';
import type { Context } from './context.ts';
import { UsageError } from './exit-codes.ts';
import { oneLine } from './terminal.ts';

export const warn = ({ stderr }: Context, problem: string): void => void stderr.write(`warning: ${oneLine(problem)}\n`);

/** Names the place of any error that `read` throws. */
export function located<T>(where: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new UsageError(`${where}: ${(error as Error).message}`, { cause: error });
  }
}

/** Decodes UTF-8, or UTF-16 with a byte order mark. */
export function decodeFile(name: string, bytes: Uint8Array, invalid?: InvalidText): string {
  if (Buffer.from(bytes.subarray(0, 4)).toString() === 'ZKSN')
    throw new UsageError(`${name} is a snapshot, not text: pass its path to import, sync, diff, du or export`);
  try {
    return decodeText(name, bytes, invalid);
  } catch (error) {
    throw error instanceof EncodingError ? new UsageError(error.message, { cause: error }) : error;
  }
}

/** OpenSSL reads neither indented lines nor CR as a line end. The text around the blocks may have any encoding. */
export const decodePem = (name: string, bytes: Uint8Array): string =>
  splitLines(decodeFile(name, bytes, 'mark'))
    .map((line) => line.trim())
    .join('\n');

/** Like JSON.parse, which would drop all but the last value of a duplicate key. The comment key "//" may repeat. */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  const open: Set<string>[] = [];
  for (const { 0: token, 1: quoted, 2: colon, index } of text.matchAll(/[{}]|("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g)) {
    if (token === '{') open.push(new Set());
    else if (token === '}') open.pop();
    else if (colon !== undefined && quoted !== '"//"') {
      const [keys, key] = [open.at(-1)!, JSON.parse(quoted) as string];
      if (keys.has(key)) throw new SyntaxError(`the key ${quoted} appears twice, at position ${index}`);
      keys.add(key);
    }
  }
  return value;
}

export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
