// Helpers for caught errors.

/** Whether the system or a client gave this code to an error, for example 'ENOENT'. */
export const hasCode = (error: unknown, code: string): boolean =>
  error instanceof Error && 'code' in error && error.code === code;

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** With the stack, where there is one. */
export const stackOf = (error: unknown): string => (error instanceof Error && error.stack) || String(error);
