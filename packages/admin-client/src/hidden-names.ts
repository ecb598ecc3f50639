// What a four-letter word or an admin command lists in place of a path that its caller may not list. The entry stays, so
// that counts are right, and nobody takes the list for complete.

/** The number keeps the keys of a JSON object distinct. */
export const hiddenName = (number: number): string => `/(hidden ${number})`;

export const isHiddenName = (path: string): boolean => /^\/\(hidden \d+\)$/.test(path);
