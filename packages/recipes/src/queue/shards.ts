// The shards of a queue: the parents of its items, each of which keeps its list within the reply size limit. The option
// `shards` only tells a producer where to write. Whoever reads finds them in the tree, because processes may disagree.

import { inWindows } from '@corral/client/core';
import type { Client, Stat } from '@corral/client/core';
import { allNamesIn } from '../kernel/children.ts';
import { join } from '../kernel/paths.ts';

const isShardName = (name: string): boolean => /^items(-\d+)?$/.test(name);

/** The paths of the shards among the children of a queue, `items` first. */
export const shardsAmong = (root: string, names: readonly string[]): string[] =>
  names
    .filter(isShardName)
    .sort()
    .map((name) => join(root, name));

export const listShards = async (zk: Client, root: string, signal?: AbortSignal): Promise<string[]> =>
  shardsAmong(root, await allNamesIn(zk, root, signal));

/** Where a producer writes. */
export interface Target {
  /** All shards that it uses, and creates if they are missing. */
  readonly shards: readonly string[];
  /** The one for this write. */
  readonly dir: string;
  /** Null if `dir` does not exist yet. */
  readonly parent: Stat | null;
}

const shardsOf = (root: string, count: number): string[] =>
  count === 1 ? [join(root, 'items')] : Array.from({ length: count }, (_, n) => join(root, `items-${n}`));

/** Without a `count`, it keeps to the first shard that exists, so that a script or a command adds none. */
export async function chooseShard(
  zk: Client,
  root: string,
  count: number | undefined,
  signal: AbortSignal | undefined,
): Promise<Target> {
  const oneOf = async (shards: readonly string[]): Promise<Target> => {
    const dir = shards[Math.floor(zk.clock.random() * shards.length)];
    return { shards, dir, parent: await zk.exists(dir, { signal }) };
  };
  const target = await oneOf(shardsOf(root, count ?? 1));
  if (count !== undefined || target.parent !== null) return target;
  const existing = await listShards(zk, root, signal);
  return existing.length === 0 ? target : await oneOf(existing.slice(0, 1));
}

export const lengthOf = ({ parent }: Target): number => parent?.numChildren ?? 0;

/** Like `chooseShard`, for a write that is too large to leave to chance. */
export async function shortestShard(
  zk: Client,
  root: string,
  count: number | undefined,
  signal: AbortSignal | undefined,
): Promise<Target> {
  if (count === undefined) return await chooseShard(zk, root, count, signal);
  const shards = shardsOf(root, count);
  const targets = await inWindows(shards, async (dir) => ({ shards, dir, parent: await zk.exists(dir, { signal }) }));
  return targets.reduce((best, target) => (lengthOf(target) < lengthOf(best) ? target : best));
}
