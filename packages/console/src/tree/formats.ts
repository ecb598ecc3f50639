// Detects and decodes the formats of node data.

import type { Node } from '@corral/api';
import { charsets, textIn } from '@corral/protocol';
import type { Charset } from '@corral/protocol';
import { fromBase64, toBase64, utf8 } from '@corral/shell';

export type Format = 'text' | 'json' | 'yaml' | 'xml' | 'properties' | 'hex' | 'gzip' | Charset;

export const charsetNames: Record<Charset, string> = { gbk: 'GBK', latin1: 'Latin-1' };

export const bytesOf = ({ data, encoding }: Pick<Node, 'data' | 'encoding'>): Uint8Array<ArrayBuffer> =>
  encoding === 'utf8' ? utf8(data ?? '') : fromBase64(data ?? '');

/** The bytes as text if they are text, and else in base64. */
export function valueOf(bytes: Uint8Array, isWhole = true): Value {
  try {
    // The beginning of a text may end within a character.
    const data = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: !isWhole });
    if (!data.includes('\0')) return { data, encoding: 'utf8' };
  } catch {
    // Not UTF-8.
  }
  return { data: toBase64(bytes), encoding: 'base64' };
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Data, with the path of its node if it has one. */
export type Value = Pick<Node, 'data' | 'encoding'> & { readonly path?: string };

/** Characters from which a text format is guessed. */
const sampleLength = 4096;

/** Guesses the display format of a node's data, from its content and its name's extension. The user chooses a charset. */
export function guessFormat({ data, encoding, path = '' }: Value): Format {
  const text = data ?? '';
  if (encoding === 'base64') return text.startsWith('H4sI') ? 'gzip' : 'hex';
  if (text.includes('\0')) return 'hex';
  if (/^\s*[[{]/.test(text) && isJson(text)) return 'json';
  const extension = /\.(ya?ml|xml|properties)$/.exec(path)?.[1];
  if (extension !== undefined) return extension.replace('yml', 'yaml') as Format;
  if (/^\s*<[?!\p{L}_]/u.test(text) && text.trimEnd().endsWith('>')) return 'xml';
  const lines = propertyLines(text);
  if (lines.length > 1 && lines.every((line) => /^[\p{L}\d_.[\]-]+\s*=/u.test(line))) return 'properties';
  return lines.length > 1 && isYaml(text) ? 'yaml' : 'text';
}

/** True if every unindented line starts an entry of a map or a list, or a document. */
function isYaml(text: string): boolean {
  const sample = text.length > sampleLength ? text.slice(0, text.lastIndexOf('\n', sampleLength) + 1) : text;
  const outer = sample.trimStart().match(/^[^\s#].*/gm);
  return outer?.every((line) => /^(---|\.\.\.|%YAML|-|[^\s=]+:)(\s|$)/.test(line)) === true;
}

/** The formats that can show a node's data. */
export function formatsOf(node: Value): Format[] {
  const guess = guessFormat(node);
  if (guess === 'text') return ['text', 'yaml', 'xml', 'properties', 'hex'];
  if (guess !== 'hex') return [guess, 'text', 'hex'];
  return [...charsets.filter((charset) => textIn(charset, bytesOf(node)) !== undefined), 'text', 'hex'];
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

/** A piece of text, with the kind that colors it. */
export type Token = readonly [text: string, kind?: 'key' | 'string' | 'literal' | 'comment'];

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
