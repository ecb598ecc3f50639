// Escapes untrusted text for logs, messages and terminals.

const unsafe = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g;
const unsafeButNewline = /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u2028\u2029]/g;

const escaped = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Escapes control characters, so that a client cannot forge a log line or move the cursor of a terminal. */
export const escapeForLog = (text: string): string => text.replace(unsafe, escaped);

/** Like `escapeForLog`, but keeps newlines, for stack traces. */
export const escapeLinesForLog = (text: string): string => text.replace(unsafeButNewline, escaped);
