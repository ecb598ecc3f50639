// Recognizes the paths of ClickHouse Keeper's virtual nodes without decoding them.

import { encodeText, intAt, keeper } from '@corral/protocol';
import type { JuteReader } from '@corral/protocol';

const root = encodeText(keeper.paths.root);
const slash = 0x2f;

/** True if the next field of a request is /keeper or a path below it. Does not advance the reader. */
export function startsWithKeeperPath({ bytes, at, end }: JuteReader): boolean {
  const start = at + 4;
  if (end - start < root.length) return false;
  for (let i = 0; i < root.length; i++) if (bytes[start + i] !== root[i]) return false;
  const length = intAt(bytes, at);
  return length === root.length || (length > root.length && bytes[start + root.length] === slash);
}
