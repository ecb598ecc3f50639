// One chain of a backup (a snapshot and the log after it), as its manifest and the names of its objects describe it.

import { formatZxid } from '@corral/protocol';
import { partialPrefix } from '../../lib/atomic-file.ts';
import { isLabels, isManifest, isPart, parseSegment, positionText } from './objects.ts';
import type { Manifest, Position, Segment } from './objects.ts';
import type { Store } from './store.ts';

/** The directory of one chain, which may be unfinished or damaged. */
export interface ChainDir {
  readonly id: string;
  /** Id shared by backup chains that continue each other. A restored or replaced ensemble gets a new id. */
  readonly history: string;
  readonly time: number;
  /** Why the backup in this directory cannot be restored in full; undefined if no problem is known. */
  readonly problem?: string | undefined;
}

/** A chain as its manifest describes it, without a listing. */
export interface ChainHead extends ChainDir, Manifest {
  readonly manifestKey: string;
}

export interface Chain extends ChainHead {
  /** The object keys in this directory that follow the backup's naming scheme. */
  readonly keys: readonly string[];
  /** The log segments after the snapshot. Each starts where the previous one ends. */
  readonly segments: Segment[];
  /** Log segments that a restore does not need. Concurrent backup runs may split the same transactions differently. */
  readonly spare: readonly Segment[];
}

/** A listed chain without its names, which is small enough to keep for every chain. */
export interface Outline extends ChainHead {
  readonly end: Position;
  /** The time up to which the chain is known to have every transaction. */
  readonly endTime: number;
  /** The highest zxid in any segment, also in one after a missing segment. */
  readonly lastZxid: number;
  readonly segmentCount: number;
  /** True if the chain was removed after its manifest had been read. */
  readonly isRemoved: boolean;
}

export const endOf = (chain: Chain): Position => chain.segments.at(-1)?.to ?? chain.from;

export function outlineOf(chain: Chain): Outline {
  const { keys, segments, spare, ...head } = chain;
  const end = endOf(chain);
  return {
    ...head,
    end,
    endTime: Math.max(chain.time, segments.at(-1)?.time ?? 0),
    lastZxid: spare.reduce<number>((last, { to }) => Math.max(last, to.zxid), end.zxid),
    segmentCount: segments.length,
    isRemoved: !keys.includes(chain.manifestKey),
  };
}

/** The backup chains with the given history id, sorted by snapshot zxid so that clock skew has no effect. */
export const chainsOf = <T extends ChainHead>(chains: readonly T[], history: string): T[] =>
  chains.filter((chain) => chain.history === history).sort((a, b) => a.from.zxid - b.from.zxid);

export const isManifestKey = (key: string): boolean => isManifest(key.split('/')[1]);

/** True for a key that follows the backup's naming scheme. All others are never touched. */
export function isOurs(key: string): boolean {
  const [, name = '', ...deeper] = key.split('/');
  if (deeper.length > 0) return false;
  return isPart(name) || isManifest(name) || isLabels(name) || name.startsWith(partialPrefix) || !!parseSegment(key);
}

/** Lists a directory in full, and returns the backup's own keys in order. */
export const keysIn = async (store: Store, { id }: ChainDir): Promise<string[]> =>
  (await store.list(id)).filter(isOurs).sort();

export async function listChain(store: Store, head: ChainHead): Promise<Chain> {
  const keys = await keysIn(store, head);
  const all = keys.flatMap((key) => parseSegment(key) ?? []);
  const segments = longestPath(head.from, all);
  const used = new Set(segments);
  const chain = { ...head, keys, segments, spare: all.filter((one) => !used.has(one)) };
  return { ...chain, problem: whatIsMissing(chain) };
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
