/** An export that is invalid or incomplete. */
export class ExportError extends Error {
  override readonly name = 'ExportError';
}

/** Rethrows any error of `read` as an ExportError that names the part of the file. */
export function inPart<T>(part: string | (() => string), read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new ExportError(`${typeof part === 'string' ? part : part()}: ${(cause as Error).message}`, { cause });
  }
}
