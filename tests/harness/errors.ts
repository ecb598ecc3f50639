// Helpers for caught errors.

/** Whether the system or a client gave this code to an error, for example 'ENOENT'. */
export const hasCode = (error: unknown, code: string): boolean =>
  error instanceof Error && 'code' in error && error.code === code;

/** The code of the error that a promise rejects with, or 'none'. */
export const codeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'none',
    (error: unknown) => (error as { code: string }).code,
  );

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** With the stack, where there is one. */
export const stackOf = (error: unknown): string => (error instanceof Error && error.stack) || String(error);
