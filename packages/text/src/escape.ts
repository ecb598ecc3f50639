// Writes untrusted text so that a shell, a terminal, a log or a properties file takes it literally.

/** Characters that the CLI's output would escape, or that a terminal would not copy faithfully. */
const unprintable = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]+/gu;

const byteEscape = (byte: number): string => `\\x${byte.toString(16).padStart(2, '0')}`;

/** Quotes an argument so that it is safe to paste into a shell. Every suggested command uses it. */
export function shellQuote(text: string): string {
  if (/^(?!=)[\w.,:/@%=+-]+$/.test(text)) return text;
  const asBytes = (found: string): string => `'$'${Array.from(new TextEncoder().encode(found), byteEscape).join('')}''`;
  return `'${text.replaceAll("'", String.raw`'\''`).replaceAll(unprintable, asBytes)}'`;
}

/** Writes every character as \uXXXX. */
export const unicodeEscapes = (text: string): string =>
  text.replaceAll(/[^]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Keeps a client's text from forging a line or driving a terminal. */
export const escapeControls = (text: string): string => text.replaceAll(unprintable, unicodeEscapes);

/** Like `escapeControls`, but keeps newlines, for stack traces. */
export const escapeControlsInLines = (text: string): string => text.split('\n').map(escapeControls).join('\n');

/** Escapes a value for a properties file such as zoo.cfg, where a backslash starts an escape. */
export const propertyValue = (text: string): string => escapeControls(text.replaceAll('\\', '\\\\'));
