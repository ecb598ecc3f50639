// A search matches a path or a value as it is stored, and as the console shows it.

import { isAscii, isUtf8 } from 'node:buffer';
import { gunzipSync } from 'node:zlib';
import type { RouteRequest } from '@corral/api';
import { charsets, decodedName, displayLimits, formatHostPort, shortName, textIn } from '@corral/protocol';
import { globOf, pathLengthMaxFor, regexOf } from '../common/patterns.ts';

type Query = RouteRequest<'GET /search'>['query'];

/** An excerpt has this many bytes on each side, or characters if the search ignores case. */
const excerptMargin = 40;

function formsOf(path: string, lengthMax: number): string[] {
  const names = path.includes('%') ? path.split('/', displayLimits.decodedDepth) : [];
  if (names.length === 0 || names.length === displayLimits.decodedDepth) return [path];
  const decoded = names.map(decodedName);
  const shown = decoded.join('/').length > lengthMax ? names.map(shortName) : decoded;
  // The last form lets `*` match the slashes within a name.
  return [...new Set([path, shown.join('/'), shown.map((name) => name.replaceAll('/', '\0')).join('/')])];
}

/** Compiles the path patterns of the query. Throws ProblemError. `onWork` receives the steps of each match. */
export function pathMatcher({ glob, regex, ignoreCase }: Query, onWork?: (steps: number) => void) {
  const patterns = [
    ...(glob === undefined ? [] : [globOf(glob, ignoreCase)]),
    ...(regex === undefined ? [] : [regexOf(regex, ignoreCase)]),
  ];
  const instructions = patterns.reduce((sum, pattern) => sum + pattern.instructions, 0);
  const lengthMax = pathLengthMaxFor(instructions);
  return (path: string): boolean | 'tooLong' => {
    if (patterns.length === 0) return true;
    const forms = formsOf(path, lengthMax);
    onWork?.(instructions * path.length * forms.length);
    const isMatch = patterns.every((one) => forms.some((form) => form.length <= lengthMax && one.matches(form)));
    return isMatch || (path.length > lengthMax && 'tooLong');
  };
}

function unpacked(data: Buffer): Buffer {
  try {
    return gunzipSync(data, { maxOutputLength: displayLimits.unpackedBytes });
  } catch {
    return data;
  }
}

/** Each `host:port` of a service instance in Curator's format, which stores the two apart. */
function addressesIn(data: Buffer): string[] {
  const text = data.includes('"sslPort"') ? data.toString() : '';
  const host = /"address"\s*:\s*"\[?([^"\]]{1,255})/.exec(text)?.[1];
  const ports = [/"port"\s*:\s*(\d+)/, /"sslPort"\s*:\s*(\d+)/].flatMap((field) => field.exec(text)?.[1] ?? []);
  return host === undefined ? [] : ports.map((port) => formatHostPort({ host, port: Number(port) }));
}

/** Gives the text around one of the wanted texts in a value, or undefined. */
type Finder = (value: Buffer) => string | undefined;

function exactFinder(texts: readonly string[]): Finder {
  const wanted = texts.map((text) => Buffer.from(text));
  return (value) => {
    for (const part of wanted) {
      const at = value.indexOf(part);
      if (at >= 0) return value.toString('utf8', Math.max(0, at - excerptMargin), at + part.length + excerptMargin);
    }
    return undefined;
  };
}

/** Keeps every position, which the lower case of İ would not. That of Σ depends on its place in a word. */
const folded = (text: string): string => text.replaceAll('İ', 'i').toLowerCase().replaceAll('ς', 'σ');

/** A regular expression would be simpler, but takes the product of both lengths for some values. */
function caselessFinder(texts: readonly string[]): Finder {
  const wanted = texts.map(folded);
  // Decoding UTF-8 takes most of the time. A text in ASCII is found without it, and Latin-1 keeps every position.
  const encoding = wanted.every((text) => isAscii(Buffer.from(text))) ? 'latin1' : 'utf8';
  return (value) => {
    const text = value.toString(encoding);
    const lower = folded(text);
    for (const part of wanted) {
      const at = lower.indexOf(part);
      if (at < 0) continue;
      return Buffer.from(
        text.slice(Math.max(0, at - excerptMargin), at + part.length + excerptMargin),
        encoding,
      ).toString();
    }
    return undefined;
  };
}

/** Returns a function that gives the text around `contains` in a value, or undefined. */
export function dataMatcher(contains: string, ignoresCase: boolean, onWork?: (steps: number) => void): Finder {
  // Compact JSON is shown with a space after each key.
  const wanted = [...new Set([contains, contains.replaceAll('": ', '":')])];
  const folds = ignoresCase && contains.toLowerCase() !== contains.toUpperCase();
  const find = folds ? caselessFinder(wanted) : exactFinder(wanted);
  const fold = folds ? folded : (text: string): string => text;
  const address = /^(?:[\w+.-]+:\/\/)?(.*:\d+)$/.exec(contains)?.[1];
  return (stored: Buffer): string | undefined => {
    const isPacked = stored[0] === 0x1f && stored[1] === 0x8b;
    const data = isPacked ? unpacked(stored) : stored;
    const texts = isUtf8(data) ? [] : charsets.flatMap((charset) => textIn(charset, data) ?? []);
    onWork?.((isPacked ? displayLimits.unpackedBytes : data.length) >> (texts.length > 0 || folds ? 0 : 4));
    for (const form of new Set([...texts.map((text) => Buffer.from(text)), data, stored])) {
      const excerpt = find(form);
      if (excerpt !== undefined) return excerpt.replace(/^\ufffd+|\ufffd+$/g, '');
    }
    return address && addressesIn(data).find((one) => fold(one).includes(fold(address)));
  };
}
