import { isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';

/** The program and arguments that start `corral` as a child process. */
export const ownCommand = (): string[] =>
  isSea() ? [process.execPath] : [process.execPath, fileURLToPath(new URL('../../bin/corral.js', import.meta.url))];
