// A move is one transaction. One that cannot fit is refused before its nodes are read.

import { limits } from '@corral/protocol';
import type { LiveTree } from './live-tree.ts';

export const moveAdvice = 'A move is one transaction; copy and then delete (cp -r, rm -r)';

/** The headers and the fixed fields of a create and a delete in a multi. */
const pairBytes = 2 * 9 + 16 + 8;

/** Throws if even the smallest request for so many nodes is too large. The exact check follows with the plan. */
export async function checkMoveSize(
  tree: LiveTree,
  from: string,
  to: string,
  nodes: number,
  dataBytes: number,
): Promise<void> {
  const least = nodes * (pairBytes + from.length + to.length) + dataBytes;
  // A probe has the size that it tests, so it begins at the usual limit.
  for (let bytes = 2 * limits.frameBytesMax; bytes <= least; bytes *= 2) {
    if (await tree.accepts(bytes)) continue;
    const message = `a request of at least ${least} bytes exceeds the server's jute.maxbuffer. ${moveAdvice}`;
    throw tree.error('TooLarge', 'multi', to, message);
  }
}
