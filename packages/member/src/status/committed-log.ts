// The committed history of a running server. A new leader may truncate the tail of a log, so it has only the
// transactions that this server has applied while in sync with a quorum.

import { setTimeout as sleep } from 'node:timers/promises';
import { memoryLimits } from '@corral/config';
import { isEpochStart, logFileHeader } from '@corral/core';
import type { LogRecord } from '@corral/core';
import {
  beginningOf,
  isGap,
  localArchive,
  readBackward,
  readForward,
  recordAt,
  storedSnapshots,
  undatedSnapshots,
} from '@corral/history';
import type { Gap, LocalArchive } from '@corral/history';
import { Turns } from '@corral/platform';
import type { Zxid } from '@corral/protocol';
import { LogReader, recordsOf, selectedIn } from '@corral/storage';
import type { Selection } from '@corral/storage';
import type { EngineHost } from '../host/host.ts';
import type { CommittedLog, ServerStatus } from './server-status.ts';

/** A page of the admin command `txn_log` ends with the record that reaches either limit. Backups rely on its size. */
const pageLimits = { bytes: 4 << 20, ms: 1000 };
const diskWaitStepMs = 2;

type Facts = Pick<ServerStatus, 'config' | 'mode' | 'lastZxid'>;
type Page = Pick<CommittedLog, 'reach' | 'gap' | 'covered'> & { readonly records: readonly LogRecord[] };

interface Caches {
  readonly reader: LogReader;
  readonly proven: Set<string>;
  readonly proofs: Turns;
}

/** By data tree: a server replaces its tree when it truncates its log, so a stale cache is never used. */
const caches = new WeakMap<object, Caches>();

export function cachesOf({ engine, disk }: EngineHost): Caches {
  const { tree } = engine.inspect();
  if (!caches.has(tree))
    caches.set(tree, { reader: new LogReader(disk.dirs, 'write'), proven: new Set(), proofs: new Turns() });
  return caches.get(tree)!;
}

/** A read-only member has replayed its whole log, including proposals that may never commit. */
export const isInSync = (facts: Facts): boolean => facts.mode() !== 'read-only' && facts.mode() !== 'looking';

/** The last applied zxid that the local log has. A member applies a transaction as soon as any quorum has logged it. */
export const lastLoggedOf = ({ engine }: EngineHost): number =>
  Math.min(engine.inspect().tree.lastZxid, (engine.zab?.disk.batches.firstPending ?? Infinity) - 1);

/** A slow log is worth waiting for, because its queue is bounded. */
const isLogWritten = ({ engine, disk }: EngineHost): boolean =>
  !engine.isHalted && disk.failure === undefined && engine.diskStall === undefined;

/** The history up to the last applied transaction. Undefined if the tree is replaced meanwhile, or the disk stalls. */
export async function appliedArchive(
  host: EngineHost,
  { config }: Facts,
  snapshotTimes: 'dated' | 'undated',
): Promise<LocalArchive | undefined> {
  const { tree, state } = host.engine.inspect();
  const { lastZxid } = tree;
  const { reader, proven, proofs } = cachesOf(host);
  while (lastLoggedOf(host) < lastZxid && isLogWritten(host)) await sleep(diskWaitStepMs);
  const stored = await (snapshotTimes === 'dated' ? storedSnapshots : undatedSnapshots)(host.disk.dirs);
  if (lastLoggedOf(host) < lastZxid || host.engine.inspect().tree !== tree) return undefined;
  const { extendedTypes, emulate353 } = host.options;
  const ttlNodes = !extendedTypes ? 'off' : emulate353 ? '3.5.3' : 'on';
  const snapshots = stored.filter(({ zxid }) => zxid <= lastZxid);
  const memoryMax = memoryLimits(config.juteMaxBuffer).replayBytesMax;
  return localArchive(reader, { snapshots, lastZxid, ttlNodes, memoryMax, proven, proofs }, (after, before) =>
    state.hasChangesBetween(after as Zxid, before as Zxid),
  );
}

/** Undefined if the server is out of sync with a quorum, or its history was replaced during `read`. */
async function withCommitted<T>(
  host: EngineHost,
  facts: Facts,
  read: (archive: LocalArchive) => Promise<T>,
): Promise<T | undefined> {
  const { tree } = host.engine.inspect();
  const archive = isInSync(facts) ? await appliedArchive(host, facts, 'undated') : undefined;
  const result = archive && (await read(archive));
  return isInSync(facts) && host.engine.inspect().tree === tree ? result : undefined;
}

/** Reads a page of transactions from zxid `after` on; without `after`, returns only the current position. */
export async function readCommittedLog(
  host: EngineHost,
  facts: Facts,
  after?: number,
  selection?: Selection,
): Promise<CommittedLog | undefined> {
  const page = await readCommitted(host, facts, after, pageLimits.bytes, selection);
  if (page === undefined) return undefined;
  const { records, ...position } = page;
  return { ...position, bytes: Buffer.concat([logFileHeader(), ...records.map(({ bytes }) => bytes)]) };
}

/** Like `readCommittedLog`, but returns the records, of about `bytesMax` bytes. */
export async function readCommitted(
  host: EngineHost,
  facts: Facts,
  after: number | undefined,
  bytesMax: number,
  selection?: Selection,
): Promise<(Omit<CommittedLog, 'bytes'> & Page) | undefined> {
  if (!isInSync(facts)) return undefined;
  const { lastZxid } = host.engine.inspect().tree;
  const position = { history: host.historyName(), lastZxid, time: Date.now(), records: [] };
  if (after === undefined) return { ...position, reach: 'follows' };
  // For the same state, some members report the start of the epoch and others the last transaction.
  if (after > (isEpochStart(after) ? facts.lastZxid() : lastZxid)) return { ...position, reach: 'behind' };
  return withCommitted(host, facts, async (archive) => {
    const page = await pageOf(archive, after, bytesMax, selection);
    const anchor = page.reach === 'follows' && selection === undefined ? await recordAt(archive, after) : undefined;
    return { ...position, ...page, ...(anchor && { records: [anchor, ...page.records] }) };
  });
}

/** A page ends before a gap. With a selection it also ends with its epoch, so that two zxids tell what it covers. */
async function pageOf(archive: LocalArchive, after: number, bytesMax: number, selection?: Selection): Promise<Page> {
  const deadline = performance.now() + pageLimits.ms;
  const records: LogRecord[] = [];
  let covered: Page['covered'];
  let bytes = 0;
  for await (const item of readForward(archive, { after, upTo: archive.lastZxid }, selection)) {
    if (isGap(item) && covered === undefined) return refusalAt(archive, item);
    if (isGap(item) || (selection && covered && item.first > covered.last + 1)) break;
    covered = { first: covered?.first ?? item.first, last: item.last };
    for (const record of recordsOf(selection ? { ...item, bytes: selectedIn(item.bytes, selection) } : item)) {
      records.push(record);
      bytes += record.payloadEnd;
      if (bytes >= bytesMax) return { reach: 'follows', records, covered: { ...covered, last: record.zxid } };
    }
    if (performance.now() > deadline) break;
  }
  return { reach: 'follows', records, covered };
}

/** Nothing follows `gap.after`. If the log passes that zxid without a gap, it belongs to another history. */
async function refusalAt(archive: LocalArchive, gap: Gap): Promise<Page> {
  for await (const item of readBackward(archive, { after: await beginningOf(archive), upTo: gap.after })) {
    if (!isGap(item) && item.last < gap.after && !isEpochStart(gap.after)) return { reach: 'foreign', records: [] };
    break;
  }
  return { reach: 'lost', records: [], gap };
}
