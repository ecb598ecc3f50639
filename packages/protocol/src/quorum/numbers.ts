// The 64-bit numbers of the server-to-server protocols as JavaScript numbers. Values that a number cannot represent
// exactly are refused here, so that no comparison works with a rounded value. Used by packet.ts, bodies.ts and
// notification.ts.

import { ProtocolError } from '../base/errors.ts';
import type { JuteReader } from '../jute/reader.ts';
import type { JuteWriter } from '../jute/writer.ts';
import { epochMax, isSafeZxid, zxidNone } from '../base/zxid.ts';
import type { Zxid } from '../base/zxid.ts';

/** High half of Java's smallest long; the low half is zero. It stands for "no vote". */
const smallestHigh = -0x80000000;

/** Reads a 64-bit server id. Rejects one that is negative or above 2^53, which no configuration can contain. */
export function readServerId(from: JuteReader): number {
  const id = from.longNumber();
  if (!Number.isSafeInteger(id) || id < 0)
    throw new ProtocolError(`impossible server id ${id}: expected 0 to 2^53 - 1`);
  return id;
}

/** True if the two 32-bit halves form a zxid with an epoch of at most `epochMax`, or -1 (no zxid). */
export function isWireZxid(high: number, low: number): boolean {
  return (high >= 0 && high <= epochMax) || (high === -1 && low === -1);
}

/** Reads a zxid, which is -1 if the sender has none. */
export function readZxid(from: JuteReader): Zxid {
  const value = from.longNumber();
  if (!isSafeZxid(value) && value !== zxidNone)
    throw new ProtocolError(`zxid out of range in a peer's message: ${value}`);
  return value as Zxid;
}

/** Reads Long.MIN_VALUE ("no vote") as undefined, and any other value with `read`. */
export function readUnlessNone<T>(from: JuteReader, read: (from: JuteReader) => T): T | undefined {
  const start = from.at;
  const high = from.int();
  const low = from.int();
  if (high === smallestHigh && low === 0) return undefined;
  from.at = start;
  return read(from);
}

/** Writes a 64-bit value, or Long.MIN_VALUE ("no vote") for undefined. */
export function writeUnlessNone(to: JuteWriter, value: number | undefined): void {
  if (value !== undefined) return to.longNumber(value);
  to.int(smallestHigh);
  to.int(0);
}
