// The display of names and values. Searches use the same rules, so that they find what is on screen.

declare const TextDecoder: new (label: string, options: { fatal: boolean }) => { decode(bytes: Uint8Array): string };

export const displayLimits = {
  /** A deeper path stays encoded. */
  decodedDepth: 32,
  /** A megabyte of gzip can expand to a gigabyte. */
  unpackedBytes: 1 << 20,
} as const;

/** A percent-encoded name in plain text. Any other name, such as `100%`, stays as it is. */
export function decodedName(name: string): string {
  try {
    return /%[\da-f]{2}/i.test(name) ? decodeURIComponent(name) : name;
  } catch {
    return name;
  }
}

/** A name for lists, but not for confirmations: decoded, and for a URL, as Dubbo registers it, without the query. */
export const shortName = (name: string): string => decodedName(name).replace(/^([\w+.-]+:\/\/[^?]*\?).+/s, '$1…');

/** True if the text occurs in the stored or a displayed form of the name. */
export const nameContains = (name: string, text: string): boolean =>
  name.includes(text) || (name.includes('%') && (decodedName(name).includes(text) || shortName(name).includes(text)));

/** The charsets in which the console offers to show data that is not UTF-8. */
export const charsets = ['gbk', 'latin1'] as const;
export type Charset = (typeof charsets)[number];

/** Undefined if the bytes are invalid in this charset, or have control characters other than white space. */
export function textIn(charset: Charset, bytes: Uint8Array): string | undefined {
  if (bytes.some((byte) => byte < 9 || (byte > 13 && byte < 32))) return undefined;
  try {
    // Browsers decode GBK as its superset GB 18030; Node does so only under that name.
    return new TextDecoder(charset === 'gbk' ? 'gb18030' : charset, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
