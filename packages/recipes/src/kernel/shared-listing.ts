// In a long queue, listing the contenders costs more than all the rest of a handover. A contender cannot acquire before an
// earlier one of its own session stops waiting, so all such contenders share one listing at that moment.

import type { Client } from '@corral/client/core';
import { namesIn } from './children.ts';
import { handoverContendersMin } from './handover.ts';
import type { OwnNode } from './own-node.ts';
import { inOrder } from './sequence.ts';

/** The last waiter of a client that knows its position. */
interface Anchor {
  readonly own: OwnNode;
  readonly stopped: Promise<void>;
  listing?: Promise<{ readonly names: readonly string[]; readonly ranks: ReadonlyMap<string, number> }>;
}

const anchorsByClient = new WeakMap<Client, Map<string, Anchor>>();

/** `key` names contenders that exclude each other. */
export const hasAnchor = (zk: Client, key: string): boolean => anchorsByClient.get(zk)?.has(key) === true;

/** Lets later contenders defer their listing until the result is disposed. */
export function anchorAt(zk: Client, key: string, own: OwnNode): Disposable {
  const anchors = anchorsByClient.get(zk) ?? new Map<string, Anchor>();
  anchorsByClient.set(zk, anchors);
  let stop: () => void;
  const anchor = { own, stopped: new Promise<void>((resolve) => (stop = resolve)) };
  if (own.czxid > (anchors.get(key)?.own.czxid ?? 0n)) anchors.set(key, anchor);
  return {
    [Symbol.dispose]() {
      if (anchors.get(key) === anchor) anchors.delete(key);
      stop();
    },
  };
}

/** Lists the contenders near `own` once the anchor stops waiting. Lists all at once if no anchor precedes `own`. */
export async function sharedListing(
  zk: Client,
  key: string,
  own: OwnNode,
  bases: readonly string[],
): Promise<readonly string[]> {
  const anchor = anchorsByClient.get(zk)?.get(key);
  if (anchor?.own.session !== own.session || anchor.own.czxid > own.czxid) return await namesIn(zk, own.dir);
  anchor.listing ??= anchor.stopped.then(async () => {
    const names = inOrder(await namesIn(zk, own.dir), bases).map(({ name }) => name);
    return { names, ranks: new Map(names.map((name, rank) => [name, rank])) };
  });
  const { names, ranks } = await anchor.listing;
  const rank = ranks.get(own.name);
  // Enough to find the predecessor, and to see that the queue is long.
  return rank === undefined ? [] : names.slice(Math.max(0, rank - handoverContendersMin), rank + handoverContendersMin);
}
