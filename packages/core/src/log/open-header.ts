// The header of a log that is being written holds an offset up to which the log is durable. A power loss can take both
// durability marks, the one that a batch overwrites and its own; the header then shows that a hole may be a torn write.
// The offset may lag, so it needs no sync. It takes the field `dbid`, which Apache ignores. A closed log has 0 there.

import { logFileHeader, logHeaderBytes } from './log-codec.ts';

const checkAt = 8;
const offsetAt = 10;

/** Two bytes that are never 0, and change with any single byte of the offset. */
const checkOf = (offset: number): number => 0x4000 + (offset % 16_381);

export function openHeader(durableTo: number, header: Uint8Array = logFileHeader()): Uint8Array {
  const check = checkOf(durableTo);
  header[checkAt] = check >> 8;
  header[checkAt + 1] = check & 0xff;
  for (let at = logHeaderBytes - 1, rest = durableTo; at >= offsetAt; at--, rest = Math.floor(rest / 256))
    header[at] = rest % 256;
  return header;
}

/** The durable offset in a header; undefined if the log is closed, or was written by other software. */
export function readOpenHeader(header: Uint8Array): number | undefined {
  if (header.length < logHeaderBytes) return undefined;
  const durableTo = header.subarray(offsetAt, logHeaderBytes).reduce((sum, byte) => sum * 256 + byte, 0);
  return header[checkAt] * 256 + header[checkAt + 1] === checkOf(durableTo) ? durableTo : undefined;
}
