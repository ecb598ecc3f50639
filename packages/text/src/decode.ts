// Decodes every text file and request body that a user supplies: as UTF-8, or as what a byte order mark names.

import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

export { getBOMEncoding };

export const notUtf8 = 'not UTF-8 text; save the file as UTF-8';

/** Never quotes the text, which may hold a password. */
export class EncodingError extends Error {
  readonly line: number;

  constructor(file: string, line: number) {
    super(`${file}:${line}: ${notUtf8}`);
    this.line = line;
  }
}

export const splitLines = (text: string): string[] => text.split(/\r\n|\n|\r/);

/** Stands for invalid bytes. A file may hold a genuine U+FFFD, but decoding never yields a lone surrogate. */
const garbleMark = '\udfff';

/** True if a part of a `decodeCommented` text had invalid bytes, or a zero byte, which no text has. */
export const isGarbled = (text: string): boolean => text.includes('\0') || /\p{Surrogate}/u.test(text);

function decode(bytes: Uint8Array): { readonly text: string; readonly isLossy: boolean } {
  const text = legacyHookDecode(bytes);
  return { text, isLossy: text.includes('\ufffd') && !isValid(bytes) };
}

function isValid(bytes: Uint8Array): boolean {
  try {
    new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

/** Decodes a format without comments. Throws EncodingError. */
export function decodeFile(file: string, bytes: Uint8Array): string {
  const { text, isLossy } = decode(bytes);
  const at = isLossy ? text.indexOf('\ufffd') : text.indexOf('\0');
  if (at >= 0) throw new EncodingError(file, lineAt(text, at));
  return text;
}

/** Allocates nothing, because a request body may consist of millions of lines. */
function lineAt(text: string, index: number): number {
  let line = 1;
  for (let at = 0; at < index; at++) if (text[at] === '\n' || (text[at] === '\r' && text[at + 1] !== '\n')) line++;
  return line;
}

/**
 * Decodes a format whose comments may hold any bytes. Its parser must refuse whatever else `isGarbled`. In a file without LF,
 * each CR becomes one.
 */
export function decodeCommented(bytes: Uint8Array): string {
  const { text, isLossy } = decode(bytes);
  const marked = isLossy ? text.replaceAll('\ufffd', garbleMark) : text;
  return marked.includes('\n') ? marked : marked.replaceAll('\r', '\n');
}

/** The bytes to edit in a file that is written back: a comment in any 8-bit encoding stays, and a byte order mark goes. */
export const editableBytes = (bytes: Uint8Array): Uint8Array =>
  getBOMEncoding(bytes) === null ? bytes : new TextEncoder().encode(legacyHookDecode(bytes));

/**
 * Applies a parser that knows nothing of encodings to a format with `#` comments. `valuesOf` lists what it has taken from
 * the text. Throws EncodingError, also in place of the parser's error for a garbled text.
 */
export async function parseCommented<T>(
  file: string,
  bytes: Uint8Array,
  parse: (text: string) => T | Promise<T>,
  valuesOf: (parsed: T) => readonly string[],
): Promise<T> {
  const text = decodeCommented(bytes);
  if (!isGarbled(text)) return parse(text);
  const lines = splitLines(text);
  const beforeComment = lines.findIndex((line) => isGarbled(line.split(/(?:^|\s)#/, 1)[0]));
  const refusal = new EncodingError(file, 1 + (beforeComment >= 0 ? beforeComment : lines.findIndex(isGarbled)));
  let parsed: T;
  try {
    parsed = await parse(text);
  } catch {
    throw refusal; // the likely cause
  }
  if (valuesOf(parsed).some(isGarbled)) throw refusal;
  return parsed;
}
