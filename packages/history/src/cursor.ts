// The one reader of committed history. Backups, replays, change streams, `GET /txns` and the doctor all use it: every
// transaction of a range is either in a run that it yields, or in a gap.

import { formatZxid } from '@corral/protocol';
import type { LogPiece, Loss, Run, Selection, Span } from '@corral/storage';
import type { Archive } from './archive.ts';
import { gapBetween, runAfter } from './continuity.ts';
import type { Gap } from './continuity.ts';

/** An archive of local files, which can also be read newest first. */
export interface LocalArchive extends Archive {
  logBackward(upTo: number): AsyncIterable<LogPiece>;
  /** The zxid of the first logged transaction; Infinity if there is none. */
  oldestLogged(): Promise<number>;
}

export const isGap = (item: Run | Gap): item is Gap => 'reason' in item;

export const gapJson = ({ after, upTo, reason }: Gap): Record<keyof Gap, string> => ({
  after: formatZxid(after),
  upTo: formatZxid(upTo),
  reason,
});

export const describeGap = ({ after, upTo, reason }: Gap): string =>
  `a gap after ${formatZxid(after)} up to ${formatZxid(upTo)}: ${reason}`;

/**
 * Reads a range, oldest first. `after` must be the zxid of a transaction or snapshot, or directly precede a transaction.
 * A gap is reported whole, even if it ends after the range.
 */
export async function* readForward(archive: Archive, span: Span, selection?: Selection): AsyncGenerator<Run | Gap> {
  const { upTo } = span;
  let last = span.after;
  let losses: Loss[] = [];
  if (last >= upTo) return;
  for await (const piece of archive.log(last, selection)) {
    if (!('bytes' in piece)) losses.push(piece);
    else if (piece.last > last) {
      const gap = await gapBetween(archive, last, piece, losses);
      if (gap !== undefined) yield gap;
      if (piece.first > upTo) return;
      yield { first: Math.max(piece.first, last + 1), last: Math.min(piece.last, upTo), bytes: piece.bytes };
      last = piece.last;
      if (last >= upTo) return;
      losses = losses.filter(({ zxid }) => zxid > piece.last);
    }
  }
  const gap = await gapBetween(archive, last, undefined, losses);
  if (gap !== undefined) yield gap;
}

/** Reads a range, newest first. Its ends may be any zxids. */
export async function* readBackward(archive: LocalArchive, { after, upTo }: Span): AsyncGenerator<Run | Gap> {
  const losses: Loss[] = [];
  let later: Run | undefined;
  let end = upTo;
  const gapAfter = async (last: number): Promise<Gap | undefined> =>
    last >= end ? undefined : gapBetween(archive, last, later ?? (await runAfter(archive, upTo)), losses);
  if (after >= upTo) return;
  for await (const piece of archive.logBackward(upTo)) {
    if (!('bytes' in piece)) losses.unshift(piece);
    else if (piece.first <= end) {
      const gap = await gapAfter(piece.last);
      if (gap !== undefined) yield gap;
      if (piece.last <= after) return;
      yield { first: Math.max(piece.first, after + 1), last: Math.min(piece.last, end), bytes: piece.bytes };
      [later, end] = [piece, piece.first - 1];
      if (end <= after) return;
    }
  }
  const gap = await gapAfter(Math.min(after, await beginningOf(archive)));
  if (gap !== undefined) yield gap;
}

/** The zxid after which the retained history begins. Purged logs before it are no gap. */
export async function beginningOf(archive: LocalArchive): Promise<number> {
  return Math.min(archive.snapshots.at(0)?.zxid ?? archive.lastZxid, (await archive.oldestLogged()) - 1);
}

/** The zxid from which `readForward` finds all that follows `zxid`, which an election may have skipped. */
export async function positionAt(archive: LocalArchive, zxid: number): Promise<number> {
  const after = await beginningOf(archive);
  for await (const item of readBackward(archive, { after, upTo: zxid })) return isGap(item) ? zxid : item.last;
  return after;
}

/** The gaps that begin before `upTo`, oldest first. Records outside `selection` are not read if an index covers them. */
export async function gapsOf(archive: LocalArchive, upTo = archive.lastZxid, selection?: Selection): Promise<Gap[]> {
  const gaps: Gap[] = [];
  const span = { after: await beginningOf(archive), upTo };
  for await (const item of readForward(archive, span, selection)) if (isGap(item)) gaps.push(item);
  return gaps;
}
