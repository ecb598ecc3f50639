// Splits a line as zkCli does: words, "double" and 'single' quotes that count only around a whole word, no escapes.

import { whiteSpace } from '@corral/protocol';

const word = `[^"'${whiteSpace}][^${whiteSpace}]*|"[^"]*"|'[^']*'`;
const wordPattern = new RegExp(word, 'g');

export function tokens(line: string): string[] {
  return (line.match(wordPattern) ?? []).map(unquoted);
}

/** What follows the first `count` words of a line, or begins at an earlier one that has a stray quote. */
export const afterTokens = (line: string, count: number): string =>
  line.replace(new RegExp(`^(?:(?:${word})(?:[${whiteSpace}]+|$)){0,${count}}`), '');

const unquoted = (token: string): string => /^(["'])(.*)\1$/s.exec(token)?.[2] ?? token;
