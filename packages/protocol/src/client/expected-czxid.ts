// Corral's extension of setData, setACL and delete: the czxid that the node must have. A version alone does not detect
// that a node was deleted and recreated.
//
// The czxid follows the request's record. Learners forward it, ZooKeeper ignores it, and no transaction contains it.

import type { JuteReader } from '../jute/reader.ts';
import type { JuteWriter } from '../jute/writer.ts';

/** Magic number that starts the trailer: ASCII "czx1". */
const mark = 0x637a7831;
const trailerBytes = 12;

/** Appends the expected-czxid trailer to a request. */
export function writeExpectedCzxid(to: JuteWriter, czxid: number): void {
  to.int(mark);
  to.longNumber(czxid);
}

/** Reads the expected czxid that follows a request's record; undefined if there is no such trailer. */
export function readExpectedCzxid(from: JuteReader): number | undefined {
  return from.remaining === trailerBytes && from.int() === mark ? from.longNumber() : undefined;
}
