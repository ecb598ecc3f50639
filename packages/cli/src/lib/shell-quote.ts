/** A word for a command line that somebody will paste into a shell, whatever is in it. */
export const shellWord = (text: string): string =>
  /^[\w.,:/@=+-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
