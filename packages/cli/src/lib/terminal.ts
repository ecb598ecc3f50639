// Sanitizes all output. Node names, data, ACLs and server responses are untrusted, and a terminal would interpret their
// control characters, so these are written as \uXXXX. Text keeps its newlines and tabs. Bytes pass unchanged unless
// stdout is a terminal.

import { randomUUID } from 'node:crypto';
import { unicodeEscapes as escaped } from '@corral/text';
import type { Context } from './context.ts';

/**
 * Control characters that a terminal, a pager or a log viewer may act on: C0 except tab and line feed, a lone carriage
 * return, DEL, and C1.
 */
const controls = String.raw`\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f`;
/** Bidirectional controls and Unicode line separators, which change how the surrounding text is displayed. */
const bidiControls = String.raw`\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069`;
/** A random prefix for our own escape sequences, which untrusted text cannot forge. */
const own = `\u001b${randomUUID()}`;

const inPipes = new RegExp(String.raw`${own}|[${controls}]|\r(?!\n)`, 'g');
const onTerminals = new RegExp(String.raw`${own}|[${controls}${bidiControls}]|\r(?!\n)`, 'g');
const special = new RegExp(`[${controls}${bidiControls}\\r\\n\\t]`);

/** Builds an ANSI escape sequence, such as `[31m`, that the output sanitizer lets through to the terminal. */
export const control = (sequence: string): string => `${own}${sequence}`;

/** True if the text has no control characters, newlines or tabs. */
export const isPlain = (text: string): boolean => text.search(special) < 0;

/** Escapes newlines, so that a value cannot forge another line of output. */
export const oneLine = (text: string): string => text.replace(/\r?\n|\r/g, escaped);

/** Escapes control characters except newline and tab. Use it on text whose width is measured before printing. */
export const sanitize = (text: string): string => text.replace(onTerminals, escaped);

/** Wraps stdout and stderr so that they escape control characters. */
export function printable<C extends Pick<Context, 'stdout' | 'stderr'>>(context: C): C {
  const { stdout, stderr } = context;
  const text = (found: string, isTTY: boolean | undefined): string =>
    found.replace(isTTY === true ? onTerminals : inPipes, (match) => (match === own ? '\u001b' : escaped(match)));
  return {
    ...context,
    stdout: {
      isTTY: stdout.isTTY,
      fd: stdout.fd,
      write(data) {
        if (typeof data === 'string') return stdout.write(text(data, stdout.isTTY));
        return stdout.write(stdout.isTTY === true ? text(Buffer.from(data).toString(), true) : data);
      },
    },
    stderr: { isTTY: stderr.isTTY, write: (data) => stderr.write(text(data, stderr.isTTY)) },
  };
}
