// Strict readers for files that users write. Ambiguous input is refused.

import { EncodingError, decodeText, isGarbled, splitLines } from '@corral/server/text';
import type { InvalidText } from '@corral/server/text';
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

/** JSON.parse that rejects duplicate keys. The comment key "//" may repeat. */
export function parseJson(text: string): unknown {
  const value = parseWithLine(text);
  const open: Set<string>[] = [];
  for (const { 0: token, 1: quoted, 2: colon, index } of text.matchAll(/[{}]|("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g)) {
    if (token === '{') open.push(new Set());
    else if (token === '}') open.pop();
    else if (colon !== undefined && quoted !== '"//"') {
      const [keys, key] = [open.at(-1)!, JSON.parse(quoted) as string];
      if (keys.has(key))
        throw new SyntaxError(`the key ${quoted} appears twice, at position ${index}${lineAt(text, index)}`);
      keys.add(key);
    }
  }
  return value;
}

const lineAt = (text: string, index: number): string =>
  text.trimEnd().includes('\n') ? ` (line ${text.slice(0, index).split('\n').length})` : '';

/** Limits the search for an error's position, which parses the text about twenty times. */
const searchedLengthMax = 8 << 20;

function parseWithLine(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    // Strip the line and column from the JSON.parse error: only newer Node versions add them, and not to every error.
    const message = cause.message.replace(/ \(line \d+ column \d+\)$/, '').replace(/\s+/g, ' ');
    const position = /at position (\d+)$/.exec(message)?.[1] ?? unexpectedTokenIn(text.slice(0, searchedLengthMax));
    throw new SyntaxError(message + (position === undefined ? '' : lineAt(text, Number(position))), { cause });
  }
}

/** Locates a JSON "unexpected token" error by bisecting for the shortest prefix of `text` that causes it. */
function unexpectedTokenIn(text: string): number | undefined {
  const fails = (length: number): boolean => {
    try {
      JSON.parse(text.slice(0, length));
      return false;
    } catch (error) {
      return (error as Error).message.startsWith('Unexpected token');
    }
  };
  let [good, bad] = [0, text.length];
  if (!fails(bad)) return undefined;
  while (bad - good > 1) {
    const middle = (good + bad) >> 1;
    if (fails(middle)) bad = middle;
    else good = middle;
  }
  return good;
}

export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
