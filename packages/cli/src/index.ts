// The CLI as a function, for tests and for programs that embed it.

/** Runs a command line; resolves to its exit code. Knows every command but `server`. */
export { run } from './run.ts';
export type { Context } from './lib/context.ts';
/** Meanings of the exit codes. */
export { exitCodes } from './lib/exit-codes.ts';
export type { ExitCode } from './lib/exit-codes.ts';
