/** Quotes an argument so that it is safe to paste into a shell. */
export const shellQuote = (text: string): string =>
  /^[\w.,:/@=+-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
