// Decodes the text files that users supply.

import { isUtf8 } from 'node:buffer';

/**
 * How to treat a line that is not UTF-8. `latin1` is the encoding of Java properties. `mark` yields U+FFFD, for formats
 * that allow any bytes in comments: their parser must refuse a value that `isGarbled`.
 */
export type InvalidText = 'refuse' | 'latin1' | 'mark';

export class EncodingError extends Error {}

export const notUtf8 = 'is not valid UTF-8 text: save it as UTF-8';

export const isGarbled = (text: string): boolean => text.includes('\uFFFD');

export const splitLines = (text: string): string[] => text.split(/\r\n|\n|\r/);

/** Converts UTF-16 with a byte order mark, and removes the mark. Other bytes stay. Throws EncodingError. */
export function toUtf8(name: string, bytes: Uint8Array): Buffer {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const start = buffer.toString('hex', 0, 4);
  if (start === 'fffe0000' || start === '0000feff') throw new EncodingError(`${name} is UTF-32 text: save it as UTF-8`);
  if (start.startsWith('efbbbf')) return buffer.subarray(3);
  if (/^(..)?00/.test(start) && start !== '00000000')
    throw new EncodingError(`${name} is binary, or UTF-16 without a byte order mark: save it as UTF-8`);
  if (!/^(fffe|feff)/.test(start)) return buffer;
  const encoding = bytes[0] === 0xff ? 'UTF-16LE' : 'UTF-16BE';
  try {
    return Buffer.from(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    throw new EncodingError(`${name} is not valid ${encoding} text: save it as UTF-8`, { cause: error });
  }
}

/** Decodes UTF-8, or UTF-16 with a byte order mark. Throws EncodingError, which never quotes the text. */
export function decodeText(name: string, bytes: Uint8Array, invalid: InvalidText = 'refuse'): string {
  const buffer = toUtf8(name, bytes);
  if (invalid === 'mark' || isUtf8(buffer)) return buffer.toString();
  // Decode line by line, so that a comment in another encoding does not affect how the other lines are decoded.
  const lines = splitLines(buffer.toString('latin1')).map((line) => Buffer.from(line, 'latin1'));
  if (invalid === 'latin1') return lines.map((line) => line.toString(isUtf8(line) ? 'utf8' : 'latin1')).join('\n');
  throw new EncodingError(`${name} ${notUtf8} (line ${lines.findIndex((line) => !isUtf8(line)) + 1})`);
}
