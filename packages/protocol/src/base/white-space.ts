// White space as ZooKeeper's parsers know it. JavaScript's `\s` and `trim` also take U+00A0, U+2028, U+3000 and the
// like, which are ordinary characters in a path, a value or a password.

/** Java's `\s`, for use within a character class. */
export const whiteSpace = String.raw` \t-\r`;

const word = new RegExp(`[^${whiteSpace}]+`, 'g');

/** The parts of a text between its white space. */
export const splitWords = (text: string): string[] => text.match(word) ?? [];

/** Java's `trim` removes the characters up to this one. */
const lastTrimmed = 0x20;

export function trimEnd(text: string): string {
  let end = text.length;
  while (end > 0 && text.charCodeAt(end - 1) <= lastTrimmed) end--;
  return text.slice(0, end);
}

export function trim(text: string): string {
  let start = 0;
  while (start < text.length && text.charCodeAt(start) <= lastTrimmed) start++;
  return trimEnd(text.slice(start));
}
