// Finds the connections that gain from a client thread: those that only read. Every other request would cross two threads.

import { cachedOpcodes } from '@corral/core/threads';
import { intAt, opcodes } from '@corral/protocol';

/** A plaintext connection moves to a client thread after this many cacheable reads in a row. */
export const streakMin = 256;
/** Length, xid and opcode. */
const headerBytes = 12;

/**
 * Continues the count of consecutive reads without a watch over the requests in bytes[start, end). A request that is
 * split between two socket reads restarts the count, which only delays the move.
 */
export function readStreak(streak: number, bytes: Uint8Array, start: number, end: number): number {
  for (let at = start; at + headerBytes <= end;) {
    const next = at + 4 + intAt(bytes, at);
    if (next < at + headerBytes || next > end) return 0;
    const opcode = intAt(bytes, at + 8);
    if (cachedOpcodes.includes(opcode) && bytes[next - 1] === 0) streak++;
    else if (opcode !== opcodes.ping) return 0;
    at = next;
  }
  return streak;
}
