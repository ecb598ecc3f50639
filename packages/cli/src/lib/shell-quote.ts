/** Quotes an argument so that it is safe to paste into a shell. */
export const shellWord = (text: string): string =>
  /^[\w.,:/@=+-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
