// Locates a syntax error in JSON. The messages of JSON.parse differ between browsers, and often lack the position.

import { jsonLanguage } from '@codemirror/lang-json';
import { isJson } from './formats.ts';

/** `offset` counts from 0, `line` and `column` from 1. */
export type Position = Readonly<Record<'offset' | 'line' | 'column', number>>;

/** The position of the first error; undefined for valid JSON. */
export function jsonErrorIn(text: string): Position | undefined {
  if (isJson(text)) return undefined;
  const cursor = jsonLanguage.parser.parse(text).cursor();
  let hasMore = true;
  while (hasMore && !cursor.type.isError) hasMore = cursor.next();
  const lines = text.slice(0, cursor.from).split('\n');
  return { offset: cursor.from, line: lines.length, column: lines.at(-1)!.length + 1 };
}
