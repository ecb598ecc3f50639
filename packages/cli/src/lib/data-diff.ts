// Describes the difference between two values of a node: by field for JSON, by line for text, else by byte.

import { isUtf8 } from 'node:buffer';
import { diffLines } from 'diff/lib/diff/line.js';
import { counted } from './verb.ts';
import type { Colors } from './verb.ts';

/** Undefined for a node that does not exist, and null for one without data. */
type Value = Uint8Array | null | undefined;

const linesMax = 40;
const widthMax = 160;
const bytesShown = 24;
/** Beyond this many changed lines, the search for the shortest diff takes too long. */
const editsMax = 1000;
const depthMax = 64;

export function dataDiff(before: Value, after: Value, { red, green, yellow, dim }: Colors): string[] {
  const all = differences(before, after);
  const styles: Readonly<Record<string, Colors['dim'] | undefined>> = { '-': red, '+': green, '~': yellow };
  const shown = all.slice(0, linesMax).map((one) => (styles[one[0]] ?? dim)(one));
  return all.length > linesMax ? [...shown, dim(`... ${counted(all.length - linesMax, 'more line')}`)] : shown;
}

const cut = (text: string, from = 0): string =>
  `${from > 0 ? '...' : ''}${text.slice(from, from + widthMax)}${text.length > from + widthMax ? '...' : ''}`;

function firstDifference(a: ArrayLike<unknown>, b: ArrayLike<unknown>): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return at;
}

/** Shortens two texts so that their first difference stays visible. */
function cutPair(a: string, b: string): [string, string] {
  const at = firstDifference(a, b);
  const from = at < widthMax - 20 ? 0 : at - 20;
  return [cut(a, from), cut(b, from)];
}

function differences(before: Value, after: Value): string[] {
  const [a, b] = [before, after].map((value) => Buffer.from(value ?? []));
  if (a.equals(b)) {
    if (before === undefined || after === undefined) return [];
    if ((before === null) === (after === null)) return ['(same data)'];
    return [before === null ? '~ no data -> empty' : '~ empty -> no data'];
  }
  if ([a, b].every((bytes) => isUtf8(bytes) && !bytes.includes(0))) {
    const [old, now] = [a.toString(), b.toString()];
    return jsonDifferences(old, now) ?? lineDifferences(old, now);
  }
  const at = firstDifference(a, b);
  const side = (sign: string, bytes: Buffer): string[] =>
    bytes.length === 0
      ? []
      : [`${sign} ${counted(bytes.length, 'byte')}, from offset ${at}: ${bytes.toString('hex', at, at + bytesShown)}`];
  return [...side('-', a), ...side('+', b)];
}

function lineDifferences(before: string, after: string): string[] {
  const side = (sign: string, text: string): string[] =>
    text === '' ? [] : text.split(/\n(?!$)/).map((one) => `${sign} ${cut(one.replace(/\n$/, ''))}`);
  if (before !== '' && after !== '' && !before.includes('\n') && !after.includes('\n'))
    return cutPair(before, after).map((text, at) => `${'-+'[at]} ${text}`);
  const start = before.slice(0, firstDifference(before, after)).lastIndexOf('\n') + 1;
  const [old, now] = [before, after].map((text) => text.slice(start, text.indexOf('\n', start) + 1 || undefined));
  // A history may have millions of changes of one line, for which the library is slow to start.
  if (before.slice(start + old.length) === after.slice(start + now.length))
    return [...side('-', old), ...side('+', now)];
  const parts = diffLines(before, after, { maxEditLength: editsMax });
  if (parts === undefined) return [...side('-', before), ...side('+', after)];
  return parts.flatMap(({ added, removed, value }) => (added || removed ? side(added ? '+' : '-', value) : []));
}

/** Strings and numbers of a JSON text, with the colon that follows a key. */
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?|-?\d[\d.eE+-]*/g;

/** Parses JSON, with strings and numbers as their source text: JSON.parse would round 64-bit ids to equal values. */
function parseExactly(text: string): unknown {
  JSON.parse(text);
  return JSON.parse(text.replace(tokens, (token, colon?: string) => (colon ? token : JSON.stringify(token))));
}

const sourceOf = (value: unknown): string =>
  JSON.stringify(value).replace(tokens, (token, colon?: string) => (colon ? token : (JSON.parse(token) as string)));

/** Lists the fields that differ. Undefined unless both texts are JSON objects or arrays. */
function jsonDifferences(before: string, after: string): string[] | undefined {
  if (![before, after].every((text) => /^\s*[[{]/.test(text))) return undefined;
  try {
    const found = fieldDifferences('', parseExactly(before), parseExactly(after), 0);
    return found.length > 0 ? found : ['(same JSON, other formatting)'];
  } catch (error) {
    // RangeError: nested too deeply for JSON.stringify.
    if (error instanceof SyntaxError || error instanceof RangeError) return undefined;
    throw error;
  }
}

function fieldDifferences(at: string, a: unknown, b: unknown, depth: number): string[] {
  if (a === b) return [];
  const name = cut(at || '.');
  if (a === undefined) return [`+ ${name}: ${cut(sourceOf(b))}`];
  if (b === undefined) return [`- ${name}: ${cut(sourceOf(a))}`];
  if (!(a instanceof Object && b instanceof Object) || Array.isArray(a) !== Array.isArray(b) || depth === depthMax) {
    const [old, now] = [sourceOf(a), sourceOf(b)];
    return old === now ? [] : [`~ ${name}: ${cutPair(old, now).join(' -> ')}`];
  }
  const [left, right] = [a, b].map((value) => new Map<string, unknown>(Object.entries(value)));
  return [...new Set([...left.keys(), ...right.keys()])].flatMap((key) => {
    const step = Array.isArray(a) ? `[${key}]` : /^[\w-]+$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
    return fieldDifferences(at + step, left.get(key), right.get(key), depth + 1);
  });
}
