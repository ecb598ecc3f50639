// The syntax of zoo.cfg: Java properties. Converts text to entries with line numbers, in the order of the file. load.ts
// knows the meaning of the keys.

import { trim } from '@corral/protocol';
import { isGarbled, notUtf8, splitLines } from '@corral/text';
import { readingsOf } from './raw-entry.ts';
import type { Readings } from './raw-entry.ts';

export interface PropertyEntry {
  readonly key: string;
  readonly value: string;
  /** Set if the value was trimmed: see `Readings`. */
  readonly exact?: string;
  /** Line on which the entry begins, counted from 1. */
  readonly line: number;
}

/** A line that is not a Java property. */
export class PropertySyntaxError extends Error {
  readonly line: number;
  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

const isBlank = (char: string | undefined): boolean => char === ' ' || char === '\t' || char === '\f';

/** Returns all entries, including duplicate keys. A key is also trimmed of Unicode's blanks, so that none hides it. */
export function parseProperties(source: string): (PropertyEntry & Readings)[] {
  return logicalLines(source).map(({ text, line }) => {
    if (isGarbled(text)) throw new PropertySyntaxError(line, notUtf8);
    const { key, value } = parseEntry(text, line);
    return { key: key.trim(), ...readingsOf(value), line };
  });
}

/**
 * Reads a file as ZooKeeper does: as Latin-1, and with Java's `trim`, which removes U+0000 to U+0020. Of equal keys, the
 * last one counts. Keys that are equal only once trimmed all remain, because their hash codes decide between them.
 */
export function parseJavaProperties(bytes: Buffer): PropertyEntry[] {
  const entries = logicalLines(bytes.toString('latin1')).map(({ text, line }) => parseEntry(text, line));
  const byKey = new Map(entries.map((entry) => [entry.key, entry]));
  return [...byKey.values()].map(({ key, value, line }) => ({ key: trim(key), value: trim(value), line }));
}

interface LogicalLine {
  readonly text: string;
  readonly line: number;
}

/** Joins continued lines, and leaves out blank ones and comments. */
function logicalLines(source: string): LogicalLine[] {
  const found: LogicalLine[] = [];
  const lines = splitLines(source);
  for (let at = 0; at < lines.length; at++) {
    const first = at;
    let logical = stripLeft(lines[at] ?? '');
    // A line with only a backslash is blank, not a continuation.
    if (logical === '' || logical === '\\' || /^[#!]/.test(logical)) continue;
    while (endsInContinuation(logical)) {
      logical = logical.slice(0, -1);
      at++;
      if (at >= lines.length) break;
      logical += stripLeft(lines[at] ?? '');
    }
    found.push({ text: logical, line: first + 1 });
  }
  return found;
}

function stripLeft(line: string): string {
  let start = 0;
  while (isBlank(line[start])) start++;
  return line.slice(start);
}

/** True if the line continues on the next one: it ends in an odd number of backslashes. */
function endsInContinuation(line: string): boolean {
  let slashes = 0;
  while (line[line.length - 1 - slashes] === '\\') slashes++;
  return slashes % 2 === 1;
}

function parseEntry(line: string, lineNumber: number): PropertyEntry {
  let keyEnd = 0;
  while (keyEnd < line.length && !isBlank(line[keyEnd]) && line[keyEnd] !== '=' && line[keyEnd] !== ':') {
    keyEnd += line[keyEnd] === '\\' ? 2 : 1;
  }
  let valueStart = keyEnd;
  while (isBlank(line[valueStart])) valueStart++;
  if (line[valueStart] === '=' || line[valueStart] === ':') valueStart++;
  while (isBlank(line[valueStart])) valueStart++;
  return {
    key: unescape(line.slice(0, keyEnd), lineNumber),
    value: unescape(line.slice(valueStart), lineNumber),
    line: lineNumber,
  };
}

const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

function unescape(raw: string, line: number): string {
  if (!raw.includes('\\')) return raw;
  let out = '';
  for (let at = 0; at < raw.length; at++) {
    const char = raw[at] ?? '';
    if (char !== '\\') {
      out += char;
      continue;
    }
    at++;
    const escaped = raw[at] ?? '';
    if (escaped === 'u') {
      const digits = raw.slice(at + 1, at + 5);
      if (!/^[0-9a-fA-F]{4}$/.test(digits)) {
        throw new PropertySyntaxError(line, 'expected four hexadecimal digits after \\u');
      }
      out += String.fromCharCode(parseInt(digits, 16));
      at += 4;
    } else {
      out += escapes[escaped] ?? escaped;
    }
  }
  return out;
}
