// Reads the chains of one backup history through the cursor.

import { logHeaderBytes } from '@corral/core/storage';
import { failsTrial, isGap, readForward } from '@corral/history';
import type { Archive, Gap } from '@corral/history';
import { ProtocolError, epochOf } from '@corral/protocol';
import { runsIn } from '@corral/storage';
import type { LogPiece } from '@corral/storage';
import type { Catalog } from './catalog.ts';
import { outlineOf } from './chain.ts';
import type { Chain, ChainHead, Outline } from './chain.ts';
import type { Segment } from './objects.ts';
import { contentsOf, partKeysOf } from './replay.ts';
import { Damaged } from './store.ts';
import type { Store } from './store.ts';

interface Content {
  /** By snapshot zxid. */
  readonly chains: readonly ChainHead[];
  /** The chains that decide where the log ends. */
  readonly latest: readonly Outline[];
  /** Yields the segments that end after a zxid, ordered by their start, some at a time. */
  readonly segmentsAfter: (zxid: number) => AsyncIterable<Segment[]> | Iterable<Segment[]>;
}

export async function openArchive(catalog: Catalog, history: string, memoryMax: number): Promise<Archive> {
  const content: Content = {
    chains: catalog.chainsOf(history),
    latest: await catalog.latest(history),
    segmentsAfter: (zxid) => segmentsAfter(catalog, history, zxid),
  };
  return archiveOf(catalog.store, content, memoryMax);
}

function archiveOf(store: Store, content: Content, memoryMax: number): Archive {
  const { chains, latest } = content;
  const times = [...chains.map(({ time }) => time), ...latest.map(({ endTime }) => endTime)];
  const archive: Archive = {
    snapshots: chains.map((chain) => ({
      zxid: chain.from.zxid,
      time: chain.time,
      read: () => objectsOf(store, partKeysOf(chain)),
    })),
    // Count the log segments after a missing one, so that a replay reports the gap instead of ending early.
    lastZxid: latest.reduce((last, { lastZxid }) => Math.max(last, lastZxid), 0),
    lastTime: times.reduce((last, time) => Math.max(last, time)),
    ttlNodes: chains.at(-1)!.ttlNodes,
    memoryMax,
    proven: new Set(),
    contradicts: (last, digest, next) => failsTrial(archive, last, digest, next),
    async *log(after) {
      for await (const segments of content.segmentsAfter(after)) yield* logOf(store, segments);
    },
  };
  return archive;
}

const endingAfter = ({ segments }: Chain, zxid: number): Segment[] => segments.filter(({ to }) => to.zxid > zxid);

/** Merges the logs of a history. A later chain is listed only when the reader arrives at its snapshot. */
async function* segmentsAfter(catalog: Catalog, history: string, zxid: number): AsyncGenerator<Segment[]> {
  const later = catalog.chainsOf(history).filter(({ from }) => from.zxid > zxid);
  let pending: Segment[] = [];
  for (const head of [...(await catalog.across(history, zxid)), ...later]) {
    if (head.from.zxid > zxid)
      yield pending.splice(0, pending.findLastIndex(({ from }) => from.zxid <= head.from.zxid) + 1);
    pending = pending.concat(endingAfter(await catalog.open(head), zxid)).sort((a, b) => a.from.zxid - b.from.zxid);
  }
  yield pending;
}

/** The number of segments in a history that end after a zxid. */
export async function countSegmentsAfter(catalog: Catalog, history: string, zxid: number): Promise<number> {
  let count = 0;
  for (const head of await catalog.across(history, zxid)) count += endingAfter(await catalog.open(head), zxid).length;
  for (const head of catalog.chainsOf(history))
    if (head.from.zxid > zxid) count += (await catalog.outline(head)).segmentCount;
  return count;
}

/** The first gap at an epoch change after the zxid `after`. Within an epoch, the names of the segments show any gap. */
export async function gapBetweenEpochs(store: Store, chain: Chain, after: number): Promise<Gap | undefined> {
  for (const { from, to } of chain.segments) {
    if (to.zxid <= after || epochOf(from.zxid) === epochOf(to.zxid)) continue;
    const content: Content = {
      chains: [chain],
      latest: [outlineOf(chain)],
      segmentsAfter: (zxid) => [endingAfter(chain, zxid)],
    };
    for await (const item of readForward(archiveOf(store, content, Infinity), { after: from.zxid, upTo: to.zxid }))
      if (isGap(item)) return item;
  }
  return undefined;
}

/** The chain of the same history after whose end transactions are missing, up to the snapshot of `chain`. */
export async function chainBeforeGap(catalog: Catalog, chain: ChainHead): Promise<Outline | undefined> {
  let before: Outline | undefined;
  for (const head of catalog.chainsOf(chain.history)) {
    if (head.id === chain.id) break;
    const earlier = await catalog.outline(head);
    if (!earlier.isRemoved && earlier.end.zxid >= (before?.end.zxid ?? 0)) before = earlier;
  }
  if (before === undefined || before.end.zxid >= chain.from.zxid) return undefined;
  const archive = await openArchive(catalog, chain.history, Infinity);
  for await (const item of readForward(archive, { after: before.end.zxid, upTo: chain.from.zxid }))
    if (isGap(item)) return before;
  return undefined;
}

async function* logOf(store: Store, segments: readonly Segment[]): AsyncGenerator<LogPiece> {
  const keys = segments.map(({ key }) => key);
  for (let at = 0; at < keys.length; at++) {
    try {
      for await (const bytes of objectsOf(store, keys.slice(at))) {
        // A segment joins records from several logs, so its neighbors need not follow each other.
        for (const run of runsIn(bytes.subarray(logHeaderBytes))) yield { ...run, previous: undefined };
        at++;
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      yield { zxid: segments[at].to.zxid, reason: error.message };
    }
  }
}

async function* objectsOf(store: Store, keys: readonly string[]): AsyncGenerator<Uint8Array> {
  try {
    for await (const { bytes } of contentsOf({ store }, keys)) yield bytes;
  } catch (error) {
    throw error instanceof Damaged ? new ProtocolError(error.message) : error;
  }
}
