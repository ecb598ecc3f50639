// Detects and decodes the formats of node data.

import type { Node } from '@corral/api';
import { fromBase64, textOf, utf8 } from '@corral/shell';

export type Format = 'text' | 'json' | 'properties' | 'hex' | 'gzip';

export const bytesOf = ({ data, encoding }: Pick<Node, 'data' | 'encoding'>): Uint8Array<ArrayBuffer> =>
  encoding === 'utf8' ? utf8(data ?? '') : fromBase64(data ?? '');

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Guesses the display format of a node's data. */
export function guessFormat({ data, encoding }: Pick<Node, 'data' | 'encoding'>): Format {
  const text = data ?? '';
  if (encoding === 'base64') return text.startsWith('H4sI') ? 'gzip' : 'hex';
  if (text.includes('\0')) return 'hex';
  if (/^\s*[[{]/.test(text) && isJson(text)) return 'json';
  const lines = propertyLines(text);
  return lines.length > 1 && lines.every((line) => /^[\w.-]+\s*=/.test(line)) ? 'properties' : 'text';
}

/** The formats that can show a node's data. */
export function formatsOf(node: Pick<Node, 'data' | 'encoding'>): Format[] {
  const guess = guessFormat(node);
  return guess === 'text' || guess === 'hex' ? ['text', 'hex'] : [guess, 'text', 'hex'];
}

/** Sixteen bytes per line: the offset, the bytes in hex, and the printable ones as text. */
export function hexLines(bytes: Uint8Array): string {
  const hex = (value: number, digits: number) => value.toString(16).padStart(digits, '0');
  return Array.from({ length: Math.ceil(bytes.length / 16) }, (_, line) => {
    const row = [...bytes.subarray(16 * line, 16 * line + 16)];
    const cells = row.map((byte) => hex(byte, 2)).join(' ');
    return `${hex(16 * line, 6)}  ${cells.padEnd(47)}  ${String.fromCharCode(...row).replace(/[^ -~]/g, '.')}`;
  }).join('\n');
}

/** A piece of laid-out JSON, with the class that colors it. */
export type Token = readonly [text: string, kind?: 'key' | 'string' | 'literal'];

/** Deeper levels are indented no further, so that the layout of [[[[… does not grow with the square of its length. */
const indentMax = 20;

/** Pretty-prints valid JSON as tokens. Works on the text, as parsing rounds large numbers and drops duplicate keys. */
export function jsonTokens(text: string): Token[] {
  const words = text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:]+/g) ?? [];
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, indentMax))}`;
  return words.map((word, index): Token => {
    if (word.startsWith('"')) return [word, words[index + 1] === ':' ? 'key' : 'string'];
    if (word === '{' || word === '[') depth += 1;
    else if (word === '}' || word === ']') depth -= 1;
    else if (word !== ',')
      return word === ':' ? [': '] : /^[{[]/.test(word) ? [word[0] + word.slice(-1)] : [word, 'literal'];
    return [word === '}' || word === ']' ? newLine() + word : word + newLine()];
  });
}

/** Valid JSON with one value per line. Only white space changes. */
export const formatJson = (text: string): string =>
  jsonTokens(text)
    .map(([word]) => word)
    .join('');

/** Valid JSON without white space between its tokens. */
export const compactJson = (text: string): string =>
  jsonTokens(text)
    .map(([word]) => word.trim())
    .join('');

const propertyLines = (text: string): string[] =>
  text
    .replace(/\\\r?\n[ \t]*/g, '')
    .split(/\r?\n/)
    .map((line) => line.trim())
    .filter((line) => !/^([#!]|$)/.test(line));

/** The entries of a Java properties file, with their escapes as they are written. */
export const properties = (text: string): (readonly [key: string, value: string])[] =>
  propertyLines(text).map((line) => {
    const [, key, value] = /^((?:\\.|[^=:\s])*)\s*[=:]?\s*(.*)$/s.exec(line)!;
    return [key, value];
  });

/** Limit on decompressed bytes, because a megabyte of gzip can expand to a gigabyte. */
export const unpackedMax = 1 << 20;

/** Unpacks at most `unpackedMax` bytes; null when the data is not gzip. */
export async function gunzip(bytes: Uint8Array<ArrayBuffer>): Promise<{ text: string; isWhole: boolean } | null> {
  const unpacker = new DecompressionStream('gzip');
  const [writer, reader] = [unpacker.writable.getWriter(), unpacker.readable.getReader()];
  // Feeds small slices to bound memory: the stream inflates a whole slice before backpressure applies.
  const feed = async () => {
    for (let at = 0; at < bytes.length; at += 1024) await writer.write(bytes.subarray(at, at + 1024));
    await writer.close();
  };
  feed().catch(() => undefined);
  const unpacked = new Uint8Array(unpackedMax);
  try {
    for (let size = 0; ;) {
      const { done, value } = await reader.read();
      if (done) return { text: textOf(unpacked.subarray(0, size)), isWhole: true };
      unpacked.set(value.subarray(0, unpackedMax - size), size);
      size += value.length;
      if (size <= unpackedMax) continue;
      await reader.cancel();
      return { text: textOf(unpacked), isWhole: false };
    }
  } catch {
    return null;
  }
}
