// The CLI as a function, for tests. This entry is not published.

/** Runs a command line and resolves to its exit code. Supports every command except `server`. */
export { run } from './run.ts';
export type { Context } from './lib/context.ts';
/** Meanings of the exit codes. */
export { exitCodes } from './lib/exit-codes.ts';
export type { ExitCode } from './lib/exit-codes.ts';
