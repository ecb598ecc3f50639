// Counts the items of a queue. Only their names tell them from the nodes of other programs, which a Stat counts too. So a shard
// is listed, but not again while its Stat shows that no child has come or gone.

import { inWindows } from '@corral/client/core';
import type { Client, SessionState, Stat } from '@corral/client/core';
import { internalsOf } from '../kernel/client-internals.ts';
import { nullIfMissing } from '../kernel/errors.ts';
import { join, nameOf } from '../kernel/paths.ts';
import { SharedState } from '../kernel/shared-state.ts';
import { isItem } from './item.ts';
import { listShards } from './shards.ts';

interface Count {
  readonly items: number;
  readonly parent: Stat;
  /** From before the listing. In another session the same zxid may belong to other children, as after a restored backup. */
  readonly session: SessionState | null;
}

/** By the name of the shard. */
class Counts extends Map<string, Count> implements Disposable {
  [Symbol.dispose](): void {
    this.clear();
  }
}

const lastCounts = new SharedState<Counts>(1000);

export async function countItems(zk: Client, root: string, signal: AbortSignal | undefined): Promise<number> {
  using last = lastCounts.borrow(zk, zk.fullPath(root), () => new Counts());
  const [shards, unchanged] = await Promise.all([
    listShards(zk, root, signal),
    unchangedAmong(zk, root, last.state, signal),
  ]);
  const counts = await inWindows(shards, async (dir) => unchanged.get(dir) ?? (await countShard(zk, dir, signal)));
  last.state.clear();
  for (const [at, count] of counts.entries()) if (count !== null) last.state.set(nameOf(shards[at]), count);
  return counts.reduce((sum, count) => sum + (count?.items ?? 0), 0);
}

/** The counts that still hold, by the path of their shard. */
async function unchangedAmong(
  zk: Client,
  root: string,
  counts: Counts,
  signal: AbortSignal | undefined,
): Promise<Map<string, Count>> {
  const unchanged = new Map<string, Count>();
  await inWindows([...counts], async ([name, count]) => {
    const dir = join(root, name);
    // Not `exists`, for which older servers skip the ACL that a listing must pass.
    const now = await zk.get(dir, { signal }).catch(nullIfMissing);
    if (now?.stat.pzxid === count.parent.pzxid && count.session !== null && count.session === zk.session)
      unchanged.set(dir, count);
  });
  return unchanged;
}

async function countShard(zk: Client, dir: string, signal: AbortSignal | undefined): Promise<Count | null> {
  const { session } = zk;
  const found = await internalsOf(zk).allChildren(dir, { signal }).catch(nullIfMissing);
  return found && { items: found.children.filter(isItem).length, parent: found.stat, session };
}
