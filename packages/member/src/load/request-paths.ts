// Finds the paths in requests that the core has answered, so their fields are well-formed.

import type { AnsweredRead } from '@corral/core';
import { JuteReader, decodeText, intAt, opName, opcodes, ops, records } from '@corral/protocol';

/** Longest path that samples, traces and the slow-request log keep. */
export const pathLengthMax = 256;

const beginWithPath = new Set<unknown>([
  records.pathRequest,
  records.pathWatchRequest,
  records.watchTypeRequest,
  records.addWatchRequest,
  records.ephemeralsRequest,
  ops.filteredList.request,
  ops.listWithData.request,
]);

/** A view of the path of a read whose body starts at `at`; null if it has none. */
export function pathOfRead({ opcode, body: { bytes, end } }: AnsweredRead, at: number): Uint8Array | null {
  if (!beginWithPath.has(ops[opName(opcode)!].request) || end - at < 4) return null;
  const length = intAt(bytes, at);
  return length < 0 ? null : bytes.subarray(at + 4, Math.min(end, at + 4 + length));
}

/** Calls `visit` with the opcode and the byte range of the path of each read in a successful multiRead. */
export function forEachPart(
  { body }: AnsweredRead,
  at: number,
  visit: (opcode: number, start: number, end: number) => void,
): void {
  const from = new JuteReader(body.bytes, at, body.end, Infinity);
  for (let opcode = from.int(); !from.bool(); opcode = from.int()) {
    from.int();
    const length = from.skipField();
    visit(opcode, from.at - length, from.at);
    // The watch flag, and the options of ClickHouse Keeper's lists.
    from.at += opcode === opcodes.listWithData ? 4 : opcode === opcodes.filteredList ? 2 : 1;
  }
}

/** Copies the start of a path. A string slice would keep the whole path in memory. */
export const keptPath = (path: string | Uint8Array): string =>
  typeof path === 'string'
    ? Buffer.from(path.slice(0, pathLengthMax)).toString()
    : decodeText(path, 0, Math.min(path.length, pathLengthMax));
