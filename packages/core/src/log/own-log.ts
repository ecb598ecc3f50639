// Tells Corral's logs from Apache's, which end in their last record or in kilobytes of preallocated zeros.

import type { Files } from './files.ts';
import { endOfRecord, logEndBytes, logHeaderBytes } from './log-codec.ts';
import { readOpenHeader } from './open-header.ts';

/** True if the log has the header of an open one, or the end of a finished one. One that a recovery closed has neither. */
export function isOwnLog(files: Files, path: string): boolean {
  if (readOpenHeader(files.read(path, 0, logHeaderBytes)) !== undefined) return true;
  const end = files.read(path, Math.max(0, files.size(path) - logEndBytes - 1), logEndBytes + 1);
  return end.length > logEndBytes && end.every((byte, at) => byte === (at === 0 ? endOfRecord : 0));
}
