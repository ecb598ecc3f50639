// Decides whether transactions are missing between two records. Within an epoch the zxids tell. Between epochs they
// cannot, so this weighs the other evidence, the cheapest first.

import { follows, isEpochStart, readTxnPayload, treeDigestVersion } from '@corral/core/storage';
import type { LogRecord, SnapshotSink, TxnDigest, TxnRecord } from '@corral/core';
import { recordsOf } from '@corral/storage';
import type { Loss, Run, Span } from '@corral/storage';
import { readSnapshot, replayState } from './archive.ts';
import type { Archive, StoredSnapshot } from './archive.ts';

/** The transactions with after < zxid <= upTo are unavailable. */
export interface Gap extends Span {
  readonly reason: string;
}

export const missingText = 'transactions are missing, because a log file was lost or a snapshot replaced them';
const provenMax = 1024;

const ignored: SnapshotSink = {
  session: () => undefined,
  wantsAcl: () => false,
  acl: () => undefined,
  node: () => undefined,
};

/** The gap between the zxid `last` and the run `next`, or without one, the end of the archive. */
export async function gapBetween(
  archive: Archive,
  last: number,
  next: Run | undefined,
  losses: readonly Loss[],
): Promise<Gap | undefined> {
  const first = next?.first ?? archive.lastZxid + 1;
  if (first <= last + 1) return undefined;
  const isBetween = ({ zxid }: { readonly zxid: number }): boolean => zxid > last && zxid < first;
  const [loss, snapshots] = [losses.find(isBetween), archive.snapshots.filter(isBetween)];
  const gap = { after: last, upTo: first - 1, reason: loss?.reason ?? missingText };
  if (!follows(first, last) || snapshots.some(({ zxid }) => !isEpochStart(zxid))) return gap;
  // Neighbors in one file follow each other, except that Apache continues its file after it has received a snapshot.
  if (next?.previous === last && snapshots.length === 0) return undefined;
  if (next?.previous !== last && (loss !== undefined || (next?.previous ?? 0) > last)) return gap;
  return (await isProven(archive, last, first)) ? undefined : gap;
}

/** True if nothing is missing at the change of epochs between two zxids. */
async function isProven(archive: Archive, last: number, first: number): Promise<boolean> {
  const { proven, proofs } = archive;
  const key = `${last} ${first}`;
  const prove = async (): Promise<boolean> => {
    if (proven?.has(key) === true) return true;
    if (await losesEndOfEpoch(archive, last, first)) return false;
    if (proven?.size === provenMax) proven.clear();
    proven?.add(key);
    return true;
  };
  return proofs === undefined || proven?.has(key) === true ? prove() : proofs.run(prove);
}

async function losesEndOfEpoch(archive: Archive, last: number, first: number): Promise<boolean> {
  const base = archive.snapshots.find(({ zxid }) => zxid === last);
  const record = base !== undefined && isEpochStart(last) ? undefined : await txnAt(archive, last);
  if (record === undefined && base === undefined) return true;
  const before = record === undefined ? await digestOf(base!) : record.digest;
  const next = await txnAt(archive, first);
  // Creating a session does not change the tree's digest.
  if (next?.txn.kind === 'createSession' && before !== undefined && next.digest?.version === before.version)
    return next.digest.value !== before.value;
  const later = archive.snapshots.filter(({ zxid }) => zxid > last);
  const received = later.findLast(({ zxid }) => zxid < first);
  const witness = received ?? later.at(0);
  if (witness && ((await hasChanges(witness, last, first, before)) ?? received !== undefined)) return true;
  if (next === undefined) return received === undefined;
  return (await archive.contradicts?.(last, before, next)) ?? false;
}

/** The first run with a transaction after `zxid`. */
export async function runAfter(archive: Archive, zxid: number): Promise<Run | undefined> {
  for await (const piece of archive.log(zxid)) if ('bytes' in piece && piece.last > zxid) return piece;
  return undefined;
}

export async function recordAt(archive: Archive, zxid: number): Promise<LogRecord | undefined> {
  const run = zxid === 0 ? undefined : await runAfter(archive, zxid - 1);
  return run && recordsOf({ ...run, first: zxid, last: zxid }).at(0);
}

async function txnAt(archive: Archive, zxid: number): Promise<TxnRecord | undefined> {
  const record = await recordAt(archive, zxid);
  return record && readTxnPayload(record.bytes, record.start, record.payloadEnd);
}

/** The digest of the whole tree at the zxid of a snapshot, if it is known. */
async function digestOf(snapshot: StoredSnapshot): Promise<TxnDigest | undefined> {
  const summary = await readSnapshot(snapshot, ignored);
  if (snapshot.zxid > 0) return summary?.digest?.zxid === snapshot.zxid ? summary.digest : undefined;
  // The snapshot of a new server has no digest.
  const { tree } = replayState('off');
  tree.addSystemNodes();
  tree.digest.settle();
  return summary?.nodes === tree.count ? { version: treeDigestVersion, value: tree.digest.value } : undefined;
}

/** True if the snapshot shows a change between two zxids; `digest` is that of `after`. Undefined if it is unreadable. */
async function hasChanges(
  snapshot: StoredSnapshot,
  after: number,
  before: number,
  digest: TxnDigest | undefined,
): Promise<boolean | undefined> {
  const isBetween = (zxid: number): boolean => zxid > after && zxid < before && !isEpochStart(zxid);
  let found = false;
  const summary = await readSnapshot(snapshot, {
    ...ignored,
    node: ({ czxid, mzxid, pzxid }) => void (found ||= isBetween(czxid) || isBetween(mzxid) || isBetween(pzxid)),
  });
  const own = summary?.digest;
  if (own === undefined || own.zxid === 0) return summary && found;
  const isComparable =
    own.zxid <= snapshot.zxid &&
    isEpochStart(snapshot.zxid) &&
    snapshot.zxid <= before &&
    own.version === digest?.version;
  return found || isBetween(own.zxid) || (isComparable && own.value !== digest.value);
}
