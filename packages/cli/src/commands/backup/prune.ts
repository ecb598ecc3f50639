// Deletes old backups. A chain (a snapshot and the log after it) is self-contained, so only whole chains are removed,
// and never the newest one with a given history id.

import { chainsOf, endOf, endTimeOf } from './catalog.ts';
import type { Catalog, Chain, ChainDir } from './catalog.ts';
import { contentsOf, partKeysOf } from './replay.ts';
import { Damaged } from './store.ts';
import type { Store } from './store.ts';

/** An unfinished snapshot upload older than this is considered abandoned. */
const abandonedMs = 24 * 3_600_000;
const removedAtOnce = 16;

/**
 * Removes abandoned uploads and chains not needed to restore to `now - keepMs` or later, and returns their ids. Throws
 * Damaged, and removes nothing, if the chain that supersedes them is damaged.
 */
export async function prune(store: Store, { chains, others }: Catalog, keepMs: number, now: number): Promise<string[]> {
  const cutoff = now - keepMs;
  const obsolete: ChainDir[] = others.filter(({ problem, time }) => problem === undefined && time < now - abandonedMs);
  for (const history of new Set(chains.map((chain) => chain.history))) {
    const before = chainsOf(chains, history).filter(({ time }) => time <= cutoff);
    const successor = before.pop();
    if (successor === undefined) continue;
    const replaced = before.filter((chain) => endTimeOf(chain) < cutoff && endOf(chain).zxid <= endOf(successor).zxid);
    if (replaced.length > 0) await requireValid(store, successor);
    obsolete.push(...replaced);
  }
  for (const directory of obsolete) await removeChainDir(store, directory);
  return obsolete.map(({ id }) => id);
}

async function requireValid(store: Store, chain: Chain): Promise<void> {
  try {
    if (chain.problem !== undefined) throw new Damaged(chain.problem);
    const contents = contentsOf({ store }, [...partKeysOf(chain), ...chain.segments.map(({ key }) => key)]);
    while ((await contents.next()).done !== true);
  } catch (error) {
    if (!(error instanceof Damaged)) throw error;
    throw new Damaged(`${error.message}, so no older backup was removed; run corral backup verify`);
  }
}

/**
 * Deletes a backup chain: log segments newest first, then the manifest, then the snapshot. In that order, an
 * interruption leaves a valid chain or none.
 */
export async function removeChainDir(store: Store, { keys }: ChainDir): Promise<void> {
  const isSegment = (key: string): boolean => key.includes('/log.');
  const segments = keys.filter(isSegment).reverse();
  for (let at = 0; at < segments.length; at += removedAtOnce)
    await Promise.all(segments.slice(at, at + removedAtOnce).map((key) => store.remove(key)));
  for (const key of keys) if (!isSegment(key)) await store.remove(key);
}
