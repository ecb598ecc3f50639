// Lists the chains of a backup from object names and manifests. There is no index that could go out of sync.

import { formatZxid } from '@corral/protocol';
import { getManifest, isLabels, isManifest, isPart, parseChainId, parseSegment, positionText } from './objects.ts';
import type { Manifest, Position, Segment } from './objects.ts';
import { Damaged, partialPrefix } from './store.ts';
import type { Store } from './store.ts';

/** The directory of one chain (a snapshot and the log after it), which may be unfinished or damaged. */
export interface ChainDir {
  readonly id: string;
  /** Id shared by backup chains that continue each other. A restored or replaced ensemble gets a new id. */
  readonly history: string;
  readonly time: number;
  /** The object keys in this directory that follow the backup's naming scheme. */
  readonly keys: readonly string[];
  /** Why the backup in this directory cannot be restored in full; undefined if no problem is known. */
  readonly problem?: string | undefined;
}

export interface Chain extends ChainDir, Manifest {
  readonly manifestKey: string;
  /** The log segments after the snapshot. Each starts where the previous one ends. */
  readonly segments: Segment[];
  /** Log segments that a restore does not need. Concurrent backup runs may split the same transactions differently. */
  readonly spare: readonly Segment[];
}

export interface Catalog {
  /** The backup's chains (each a snapshot and the log after it), oldest first. */
  readonly chains: readonly Chain[];
  /** Directories without a valid manifest. Those without a `problem` are running or interrupted uploads. */
  readonly others: readonly ChainDir[];
}

export const endOf = (chain: Chain): Position => chain.segments.at(-1)?.to ?? chain.from;
/** The time up to which a backup chain (a snapshot and the log after it) is known to have every transaction. */
export const endTimeOf = (chain: Chain): number => Math.max(chain.time, chain.segments.at(-1)?.time ?? 0);

/** The backup chains with the given history id, sorted by snapshot zxid so that clock skew has no effect. */
export const chainsOf = (chains: readonly Chain[], history: string): Chain[] =>
  chains.filter((chain) => chain.history === history).sort((a, b) => a.from.zxid - b.from.zxid);

export async function readCatalog(store: Store): Promise<Catalog> {
  const directories = new Map<string, string[]>();
  for (const key of await store.list()) {
    const [id, name = '', ...deeper] = key.split('/');
    const isOurs =
      isPart(name) || isManifest(name) || isLabels(name) || name.startsWith(partialPrefix) || parseSegment(key);
    if (!isOurs || deeper.length > 0) continue;
    if (!directories.has(id)) directories.set(id, []);
    directories.get(id)!.push(key);
  }
  const [chains, others]: [Chain[], ChainDir[]] = [[], []];
  for (const [id, keys] of directories) {
    const named = parseChainId(id);
    if (named === undefined) continue;
    const found = await readChainDir(store, { id, ...named, keys: keys.sort() });
    if ('segments' in found) chains.push(found);
    else others.push(found);
  }
  return { chains: chains.sort((a, b) => a.time - b.time || (a.id < b.id ? -1 : 1)), others };
}

async function readChainDir(store: Store, directory: ChainDir): Promise<Chain | ChainDir> {
  const all = directory.keys.flatMap((key) => parseSegment(key) ?? []);
  const manifestKey = directory.keys.find((key) => isManifest(key.split('/')[1]));
  if (manifestKey === undefined)
    return all.length === 0
      ? directory
      : { ...directory, problem: `the manifest of backup ${directory.id} is missing` };
  try {
    const manifest = await getManifest(store, manifestKey);
    const segments = longestPath(manifest.from, all);
    const used = new Set(segments);
    const chain = { ...directory, ...manifest, manifestKey, segments, spare: all.filter((one) => !used.has(one)) };
    return { ...chain, problem: whatIsMissing(chain) };
  } catch (error) {
    if (!(error instanceof Damaged)) throw error;
    return { ...directory, problem: error.message };
  }
}

function whatIsMissing(chain: Chain): string | undefined {
  const part = chain.parts.find((name) => !chain.keys.includes(`${chain.id}/${name}`));
  if (part !== undefined) return `the backup file ${chain.id}/${part} is missing`;
  const { zxid } = endOf(chain);
  const isCut = chain.spare.some(({ to }) => to.zxid > zxid);
  return isCut ? `the log of backup ${chain.id} lacks the segment after ${formatZxid(zxid)}` : undefined;
}

/** The contiguous segments that reach the highest zxid. `all` must be sorted by name, which puts predecessors first. */
function longestPath(start: Position, all: readonly Segment[]): Segment[] {
  const arrivals = new Map<string, Segment | undefined>([[positionText(start), undefined]]);
  let last: Segment | undefined;
  for (const segment of all) {
    if (!arrivals.has(positionText(segment.from))) continue;
    arrivals.set(positionText(segment.to), segment);
    if (segment.to.zxid > (last?.to.zxid ?? -1)) last = segment;
  }
  const path: Segment[] = [];
  for (let at = last; at !== undefined; at = arrivals.get(positionText(at.from))) path.push(at);
  return path.reverse();
}
