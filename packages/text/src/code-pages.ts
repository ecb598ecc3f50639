// The encodings in which editors saved text before UTF-8. Corral reads none of them.

import { createMultibyteEncoder } from '@exodus/bytes/multi-byte.js';
import { createSinglebyteEncoder } from '@exodus/bytes/single-byte.js';

const multibyte = ['gb18030', 'big5', 'shift_jis', 'euc-jp', 'euc-kr'];
const windows = [874, 1250, 1251, 1252, 1253, 1254, 1255, 1256, 1257, 1258].map((page) => `windows-${page}`);
const singlebyte = [...windows, 'iso-8859-2', 'iso-8859-15', 'koi8-r'];

/** The bytes of a text in each code page that has all its characters. */
export function inCodePages(text: string): Uint8Array[] {
  const encoders = [
    ...multibyte.map((name) => createMultibyteEncoder(name)),
    ...singlebyte.map((name) => createSinglebyteEncoder(name)),
  ];
  return encoders.flatMap((encode) => {
    try {
      return [encode(text)];
    } catch {
      return [];
    }
  });
}
