// Deletes old backups. A chain (a snapshot and the log after it) is self-contained, so only whole chains are removed,
// and never the newest one with a given history id.

import type { Catalog } from './catalog.ts';
import { isManifestKey, keysIn, listChain, outlineOf } from './chain.ts';
import type { Chain, ChainDir, ChainHead, Outline } from './chain.ts';
import { parseSegment } from './objects.ts';
import { contentsOf, partKeysOf } from './replay.ts';
import { Damaged } from './store.ts';
import type { Store } from './store.ts';

/** An unfinished snapshot upload older than this is considered abandoned. */
const abandonedMs = 24 * 3_600_000;
const removedAtOnce = 16;

/** The chains of a history that begin before its `successor`, the last one that begins by the cutoff. */
interface Succession {
  readonly older: readonly ChainHead[];
  readonly successor: Outline;
}

/**
 * Removes abandoned uploads and chains not needed to restore to `now - keepMs` or later, and returns their ids. Throws
 * Damaged, and removes nothing, if the chain that supersedes them is damaged.
 */
export async function prune(catalog: Catalog, keepMs: number, now: number): Promise<string[]> {
  const { store } = catalog;
  const cutoff = now - keepMs;
  const successions: Succession[] = [];
  for (const history of new Set(catalog.chains.map((chain) => chain.history))) {
    const succession = await validSuccession(catalog, history, cutoff);
    if (succession !== undefined) successions.push(succession);
  }
  const removed: string[] = [];
  const isOld = ({ time }: ChainDir): boolean => time < now - abandonedMs;
  const damaged = new Set((await catalog.damaged(isOld)).map(({ id }) => id));
  // Each directory is judged by the listing from which it is removed, because a running backup may have added to it.
  for (const directory of catalog.others.filter((one) => isOld(one) && !damaged.has(one.id))) {
    const keys = await keysIn(store, directory);
    if (keys.length === 0 || keys.some((key) => isManifestKey(key) || parseSegment(key))) continue;
    await removeKeys(store, keys);
    removed.push(directory.id);
  }
  for (const { older, successor } of successions)
    for (const head of older) {
      const chain = await listChain(store, head);
      if (!isReplaced(outlineOf(chain), successor, cutoff)) continue;
      await removeKeys(store, chain.keys);
      removed.push(chain.id);
    }
  return removed;
}

const isReplaced = (chain: Outline, successor: Outline, cutoff: number): boolean =>
  !chain.isRemoved && chain.endTime < cutoff && chain.end.zxid <= successor.end.zxid;

/** Undefined if no chain of the history is to be removed. Otherwise the successor has been read in full. */
async function validSuccession(catalog: Catalog, history: string, cutoff: number): Promise<Succession | undefined> {
  const older = catalog.chainsOf(history).filter(({ time }) => time <= cutoff);
  if (older.length < 2) return undefined;
  const chain = await catalog.open(older.pop()!);
  const successor = outlineOf(chain);
  for (const [at, head] of older.entries()) {
    if (!isReplaced(await catalog.outline(head), successor, cutoff)) continue;
    await requireValid(catalog.store, chain);
    return { older: older.slice(at), successor };
  }
  return undefined;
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
 * Deletes the sorted keys of a chain: log segments newest first, then labels, the manifest and the snapshot. In that
 * order, an interruption leaves a valid chain or none.
 */
export async function removeKeys(store: Store, keys: readonly string[]): Promise<void> {
  const isSegment = (key: string): boolean => key.includes('/log.');
  const isLabels = (key: string): boolean => key.includes('/clients.');
  for (const many of [keys.filter(isSegment).reverse(), keys.filter(isLabels)])
    for (let at = 0; at < many.length; at += removedAtOnce)
      await Promise.all(many.slice(at, at + removedAtOnce).map((key) => store.remove(key)));
  for (const key of keys) if (!isSegment(key) && !isLabels(key)) await store.remove(key);
}
