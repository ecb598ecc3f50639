// Reads variable assignments from a shell script without running it, because `corral init --from` runs as root and
// another user may own the script. Supports quotes and variable expansion, and reports all other syntax.

import { whiteSpace } from '@corral/protocol';

/** Placeholder for a part of a value that only a shell could evaluate. */
export const unknown = '\0';

const substitution = String.raw`\$\([^()]{0,1000}\)|\x60[^\x60]{0,1000}\x60|\$\{[^}]{0,1000}\}`;
const piece = String.raw`'[^']*'|"(?:[^"\\]|\\[^])*"|\\[^]|${substitution}|\$\w+|[^${whiteSpace};'"\\\x60&|<>()]`;
/** Matches one shell token: blanks, a comment, a word, or any other single character. */
const token = new RegExp(String.raw`[ \t\r]+|\\\n|#.*|((?:${piece})+)|([^])`, 'g');
const pieces = new RegExp(piece, 'g');
const inQuotes = new RegExp(String.raw`\\[\n"\\$\x60]|${substitution}|\$\w+|\$[({]|\x60`, 'g');

/** Shell commands that set no variable, and so can be skipped when reading a script. */
const harmless = ['ulimit', 'umask', 'echo', 'mkdir', ':'];
/** Maximum length of an expanded shell variable, since `A=$A$A` doubles a value with each line. */
const valueLengthMax = 1 << 16;

/**
 * Adds the script's assignments to `variables`. Returns the numbers of unsupported lines, which might change any
 * variable.
 */
export function readAssignments(
  script: string,
  variables: Map<string, string>,
  exported = new Set<string>(),
): number[] {
  const unread = new Set<number>();
  let words: string[] = [];
  let line = 1;
  for (const [text, word, other] of `${script}\n`.matchAll(token) as Iterable<(string | undefined)[]>) {
    if (word !== undefined) words.push(word);
    else if (other === '\n' || other === ';') {
      if (!assign(words, variables)) unread.add(line);
      if (words[0] === 'export') for (const one of words.slice(1)) exported.add(one.split('=')[0]);
      words = [];
    } else if (other !== undefined) unread.add(line);
    line += text!.split('\n').length - 1;
  }
  return [...unread];
}

function assign(words: readonly string[], variables: Map<string, string>): boolean {
  if (harmless.includes(words[0])) return true;
  const rest = words[0] === 'export' ? words.slice(1).filter((word) => !/^\w+$/.test(word)) : words;
  const found = rest.map((word) => /^([A-Za-z_]\w*)=([^]*)$/.exec(word));
  if (!found.every((one) => one !== null)) return false;
  // A shell expands all arguments of export before it assigns any.
  const known = words[0] === 'export' ? new Map(variables) : variables;
  for (const [, name, value] of found) variables.set(name, expanded(value, known));
  return true;
}

function expanded(word: string, variables: ReadonlyMap<string, string>): string {
  let length = 0;
  const special = (text: string): string => {
    if (text.startsWith('\\')) return text === '\\\n' ? '' : text.slice(1);
    if (text === '$(' || text === '${' || text === '`') return ` ${unknown} `;
    const [, bare, braced, fallback] = (/^\$(?:(\w+)|\{(\w+)(?::-([^$`'"\\]*))?\})$/.exec(text) ?? []) as (
      | string
      | undefined
    )[];
    const known = variables.get(bare ?? braced ?? '');
    const value = known === '' ? (fallback ?? '') : (known ?? fallback ?? unknown);
    length += value.length;
    return length > valueLengthMax ? ` ${unknown} ` : value;
  };
  return word.replace(pieces, (text) => {
    if (text.startsWith("'")) return text.slice(1, -1);
    if (text.startsWith('"')) return text.slice(1, -1).replace(inQuotes, special);
    return text.length === 1 ? text : special(text);
  });
}
